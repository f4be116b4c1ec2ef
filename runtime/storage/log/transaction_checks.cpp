#include "runtime/storage/log/transaction_checks.hpp"

namespace troupe::storage {

result<std::optional<remembered_batch>> check_append(const producer_state& producers,
                                                     const transaction_index& transactions, const batch_facts& batch,
                                                     bool transaction_v2) {
  auto* open = transactions.find_open(batch.producer);
  if (!open && batch.part == transaction_part::none)
    return producers.check(batch);
  auto refuse = [&](errc code, const std::string& why) {
    return fail(code, "producer " + std::to_string(batch.producer.value()) + " " + why);
  };
  auto* known = producers.find(batch.producer);
  if (batch.control && known && batch.coordinator_epoch < known->coordinator_epoch)
    return refuse(errc::transaction_coordinator_fenced,
                  "has coordinator epoch " + std::to_string(known->coordinator_epoch));
  if (batch.control && open) {
    // With KIP-890, a marker with the open transaction's epoch belongs to the transaction before it (KIP-1228).
    if (batch.producer_epoch < open->epoch || (transaction_v2 && batch.producer_epoch == open->epoch))
      return refuse(errc::invalid_producer_epoch,
                    "has a later transaction, with epoch " + std::to_string(open->epoch.value()));
    return std::nullopt;
  }
  auto verdict = producers.check(batch);
  if (!verdict || *verdict)
    return verdict;
  if (batch.part == transaction_part::none)
    return refuse(errc::invalid_txn_state, "has an open transaction, but the batch is not transactional");
  if (transaction_v2 && !open && batch.base_sequence > 0 && (!known || known->batches.empty()))
    return refuse(errc::out_of_order_sequence, "must start a transaction at sequence 0");
  return verdict;
}

} // namespace troupe::storage
