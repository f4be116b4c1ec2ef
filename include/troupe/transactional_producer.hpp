// A producer whose records and consumed offsets are committed atomically (KIP-98, KIP-447, KIP-890).
//
//     auto producer = client::spawn_transactional_producer(system, cluster, {.topic = "ledger"}, {"transfers-1"});
//     self->send(*producer, client::send_records{1, {debit, credit}});
//     self->request(*producer, caf::infinite, client::commit_transaction{offsets, identity}).then(...);
//
// A transaction consists of the records sent since the last commit_transaction or abort_transaction. Messages take
// effect in order, so you may send the next transaction's records without waiting. Once a record or a commit has
// failed, all records and commits fail until abort_transaction. close_producer aborts an open transaction.
#pragma once

#include <troupe/group_types.hpp>
#include <troupe/producer.hpp>

namespace troupe::client {

struct transaction_options {
  std::string transactional_id{}; ///< a new producer fences all earlier ones with this id
  std::int64_t transaction_timeout_ms = 60'000;
};

/// Responds once earlier producers are fenced and their transactions have ended. Optional: the producer initializes
/// itself. Wait for it before you read state that they wrote.
struct init_transactions {};

/// Flushes, adds the offsets (Java: sendOffsetsToTransaction) and commits.
struct commit_transaction {
  offset_map offsets{};
  group_identity group{}; ///< from the latest partitions_assigned or partitions_revoked
  /// If the group rejects `group` (illegal_generation, rebalance_in_progress), the transaction stays open and you may
  /// commit again with a newer identity. Records sent meanwhile become part of it.
  bool keep_open_on_rebalance = false;
};

/// Records that are not written yet are reported as failed.
struct abort_transaction {};

struct transaction_result {
  error what{}; ///< errc::none: done
  /// False: nothing was committed; send abort_transaction and try again. True: close this producer. It was fenced or
  /// not authorized, or the coordinator did not respond within delivery_timeout_ms, which leaves the outcome unknown.
  bool is_fatal = false;
};

using transactional_producer_actor =
    producer_actor::extend<caf::replies_to<init_transactions>::with<transaction_result>,
                           caf::replies_to<commit_transaction>::with<transaction_result>,
                           caf::replies_to<abort_transaction>::with<transaction_result>>;

/// Needs acks=all and idempotence. Errors: invalid_argument, naming the option.
result<transactional_producer_actor> spawn_transactional_producer(caf::actor_system& system,
                                                                  const cluster_access& cluster,
                                                                  producer_options options,
                                                                  transaction_options transactions);

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::init_transactions)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::commit_transaction)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::abort_transaction)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::transaction_result)
