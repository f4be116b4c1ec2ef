// What a leader checks about transactions before it appends a batch.
#pragma once

#include "runtime/storage/log/producer_state.hpp"

namespace troupe::storage {

/// Like producer_state::check, with the rules for transactions. `transaction_v2`: each transaction has its own epoch
/// (KIP-890). Further errors: errc::transaction_coordinator_fenced (a marker of an older coordinator),
/// errc::invalid_txn_state (a batch outside the producer's open transaction).
result<std::optional<remembered_batch>> check_append(const producer_state& producers,
                                                     const transaction_index& transactions, const batch_facts& batch,
                                                     bool transaction_v2);

} // namespace troupe::storage
