// The part of a producer's state that runs transactions. Their batches travel as Produce requests even within a node,
// because the request's version tells the broker which transaction protocol is in use.
#pragma once

#include "actors/client/producer_topics.hpp"
#include "runtime/client/transaction_core.hpp"
#include <troupe/transactional_producer.hpp>

#include <deque>

namespace troupe::client {

/// INTERNAL: the outcome of a transaction_core::request.
struct txn_reply {
  std::uint64_t id = 0;
  result<txn_response> response;
};

class producer_transactions {
public:
  /// `self` gets txn_reply and append_reply. The references outlive this.
  producer_transactions(caf::local_actor* self, const cluster_access& cluster, const producer_options& options,
                        const transaction_options& own, producer_core& records, const producer_topics& topics);

  transaction_core& core() { return core_; }
  /// Runs `action` in advance(), after the earlier ones, when no operation is in progress.
  void defer(std::function<void()> action) { deferred_.push_back(std::move(action)); }
  void write(producer_core::append_order order);
  /// Call it after the failed records have gone to core(). True: the records' core has to advance, and then this again.
  bool advance(std::int64_t now_ms);

private:
  void send(transaction_core::request request);

  caf::local_actor* self_;
  const cluster_access& cluster_;
  const producer_options& options_;
  std::string transactional_id_;
  producer_core& records_;
  const producer_topics& topics_;
  transaction_core core_;
  std::deque<std::function<void()>> deferred_;    ///< the records among them are bounded by the send gate
  std::vector<producer_core::append_order> held_; ///< until their partitions are in the transaction
};

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::txn_reply)
