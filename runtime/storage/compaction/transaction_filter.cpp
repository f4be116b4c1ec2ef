#include "runtime/storage/compaction/transaction_filter.hpp"

#include <algorithm>

namespace troupe::storage {

transaction_filter::transaction_filter(const compaction_order& order) : order_(order) {
  order.aborted.for_each_from(offset{0}, [this](const finished_transaction& one) {
    aborted_[{one.producer, one.marker}] = one.first;
    return true;
  });
}

void transaction_filter::learn(const batch_facts& batch) {
  if (!batch.control || batch.part == transaction_part::none || !needs_whole_log())
    return;
  seen_marker now{batch.base, batch.part};
  auto& latest = latest_.try_emplace(batch.producer, now).first->second;
  if (latest.outcome != now.outcome)
    before_other_outcome_.insert(latest.at);
  latest = now;
}

bool transaction_filter::is_aborted(const batch_facts& batch) const {
  if (batch.part != transaction_part::records)
    return false;
  auto next = aborted_.lower_bound({batch.producer, batch.base});
  return next != aborted_.end() && next->first.first == batch.producer && next->second <= batch.base;
}

bool transaction_filter::is_last_of_run(const batch_facts& marker) const {
  auto latest = latest_.find(marker.producer);
  return latest == latest_.end() || latest->second.at <= marker.base || before_other_outcome_.contains(marker.base);
}

bool transaction_filter::is_needed_by_replicas(const batch_facts& marker) const {
  const auto& active = order_.active_producers;
  return order_.is_replicated && is_last_of_run(marker)
         && (marker.base >= order_.replicated_end || std::binary_search(active.begin(), active.end(), marker.producer));
}

bool transaction_filter::removes(const batch_facts& batch) {
  if (batch.part == transaction_part::none)
    return false;
  if (batch.part == transaction_part::records) {
    has_records_.insert(batch.producer);
    return is_aborted(batch);
  }
  auto ends_records = has_records_.erase(batch.producer) > 0;
  return !ends_records && batch.base < order_.tombstones_end && !is_needed_by_replicas(batch);
}

} // namespace troupe::storage
