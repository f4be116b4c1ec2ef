// The state machine of one transactional id (KIP-98, KIP-360, KIP-890).
//
//   none, empty, complete_*  -> empty            InitProducerId; bumps the epoch
//   empty, complete_*        -> ongoing          the first partition is added
//   ongoing                  -> prepare_*        EndTxn; bumps the epoch with KIP-890
//   ongoing                  -> prepare_abort    InitProducerId or a timeout; bumps the epoch
//   empty, complete_*        -> prepare_abort    EndTxn with KIP-890, to fence writes that are still in flight
//   prepare_*                -> complete_*       every partition has its marker
//   empty, complete_*        -> none             the id expires
#pragma once

#include "runtime/coordinator/transaction/transaction_commands.hpp"
#include <troupe/error.hpp>

#include <array>
#include <optional>

namespace troupe::coordinator {

/// Kafka's names, in the order of transaction_status. The last two are never reported, but are valid in filters.
constexpr std::array<std::string_view, 8> transaction_status_names{"Empty",        "Ongoing",          "PrepareCommit",
                                                                   "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                                   "Dead",         "PrepareEpochFence"};

inline std::string status_name(transaction_status status) {
  return std::string{transaction_status_names[static_cast<std::size_t>(status)]};
}

constexpr bool is_prepared(transaction_status status) {
  return status == transaction_status::prepare_commit || status == transaction_status::prepare_abort;
}

constexpr bool is_open(transaction_status status) {
  return status == transaction_status::ongoing || is_prepared(status);
}

struct transition {
  errc code = errc::none; ///< an error leaves the state as it was
  bool writes = false;    ///< the response waits until the state is in the log
  bool repeats = false;   ///< no response yet: apply the command again once the transaction is complete
};

/// Nothing if the command would change the state, which must not be prepared.
std::optional<errc> outcome_without_change(const transaction_state& state, const add_to_transaction& command);

/// Applies init_producer, add_to_transaction or end_transaction to a draft of the state, which must not be prepared.
transition apply_command(std::optional<transaction_state>& state, const transaction_command& command, timestamp_ms now);

/// Aborts an ongoing transaction. Its producer is fenced, but may initialize again.
void time_out(transaction_state& state);

/// Uses up the epochs of the producer id, so that its holders are fenced whichever epoch they have, and the next
/// InitProducerId gets another id. Not for a prepared commit, whose markers must keep their epoch.
void retire_producer(transaction_state& state);

/// For a state that an unclean election may have brought back. Without KIP-890, its commit markers would also commit
/// any later transaction that a partition has open, so they become abort markers.
void revoke_ambiguous_commit(transaction_state& state);

/// From prepared to complete.
void complete(transaction_state& state);

/// What the producer uses for its next transaction.
producer_identity next_identity(const transaction_state& state);

} // namespace troupe::coordinator
