// The requests that a transaction coordinator serves, and its results.
#pragma once

#include "runtime/base/types.hpp"

#include <string>
#include <variant>
#include <vector>

namespace troupe::coordinator {

struct producer_identity {
  producer_id id = no_producer_id;
  producer_epoch epoch{-1};

  friend bool operator==(const producer_identity&, const producer_identity&) = default;
};

/// The last epoch that a producer gets. The one above it is reserved for fencing that producer.
constexpr producer_epoch last_producer_epoch{32'766};

/// The numbers are those in __transaction_state.
enum class transaction_status : std::int8_t {
  empty,
  ongoing,
  prepare_commit,
  prepare_abort,
  complete_commit,
  complete_abort
};

struct transaction_partition {
  std::string topic;
  topic_partition id;

  auto operator<=>(const transaction_partition&) const = default;
};

/// What is stored of a transactional id.
struct transaction_state {
  producer_identity producer; ///< its markers carry this
  /// Who may retry the request that changed `producer`, or reinitialize after a timeout. None after a takeover.
  producer_identity previous;
  producer_id next_id = no_producer_id; ///< replaces an id with exhausted epochs once the markers are written
  transaction_status status = transaction_status::empty;
  bool bumped_epoch = false; ///< ending the transaction raised the epoch
  std::int32_t timeout_ms = 0;
  timestamp_ms started_at = no_timestamp;
  timestamp_ms updated_at = no_timestamp;
  std::vector<transaction_partition> partitions; ///< sorted

  friend bool operator==(const transaction_state&, const transaction_state&) = default;
};

/// For the first FindCoordinator. It has no response.
struct create_transaction_topic {};

/// InitProducerId: fences the earlier producer and aborts its transaction.
struct init_producer {
  producer_identity producer; ///< set if a running producer wants a new epoch (KIP-360)
  std::int32_t timeout_ms = 0;
  producer_id unused_id = no_producer_id; ///< taken if the transactional id is new or has exhausted its epochs
};

/// AddPartitionsToTxn and AddOffsetsToTxn, or a partition leader's verification.
struct add_to_transaction {
  producer_identity producer;
  std::vector<transaction_partition> partitions;
  bool verify_only = false; ///< errc::transaction_abortable unless all have been added
};

/// EndTxn.
struct end_transaction {
  producer_identity producer;
  bool commits = false;
  bool bumps_epoch = false;               ///< KIP-890
  producer_id unused_id = no_producer_id; ///< required to bump last_producer_epoch
};

struct describe_transaction {};

/// Each coordinator on this broker responds. The states come without their partitions.
struct list_transactions {
  std::size_t shards = 1; ///< set on the way
};

using transaction_command = std::variant<create_transaction_topic, init_producer, add_to_transaction, end_transaction,
                                         describe_transaction, list_transactions>;

struct transaction_description {
  std::string transactional_id;
  transaction_state state;
};

struct transaction_result {
  producer_identity producer = {};                        ///< init and end: what the producer continues with
  std::int32_t coordinator_epoch = -1;                    ///< add
  std::size_t shards = 1;                                 ///< list: how many responses there are
  std::vector<transaction_description> transactions = {}; ///< describe and list
};

} // namespace troupe::coordinator
