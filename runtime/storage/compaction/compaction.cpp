#include "runtime/storage/compaction/compaction.hpp"

#include "runtime/record/thin_batch.hpp"

#include <algorithm>
#include <limits>

namespace troupe::storage {

bool compaction::learn(const record::batch_view& batch) {
  auto facts = facts_of(batch);
  transactions_.learn(facts);
  if (facts.end() <= end_)
    return true;
  auto from = std::exchange(end_, batch.next_offset());
  if (facts.control || transactions_.is_aborted(facts))
    return true;
  record::decompression_budget budget;
  auto records = record::batch_records::open(batch, budget);
  if (!records) // it stays as it is, and supersedes nothing
    return true;
  while (auto next = records->next()) {
    auto at = records->offset_of(*next);
    if (at < from || !next->key || latest_.put(*next->key, at))
      continue;
    end_ = at;
    return false;
  }
  return true;
}

void compaction::rewrite(const record::batch_view& batch, const bytes& data, std::vector<bytes>& out) {
  if (batch.record_count() == 0 && !batch.is_control() && !is_remembered(batch))
    return cover(batch, out);
  result<record::thinned_batch> left = record::thinned_batch{batch.record_count(), {}};
  if (transactions_.removes(facts_of(batch)))
    left->record_count = 0;
  else if (!batch.is_control() && batch.record_count() > 0 && batch.base_offset() < end_)
    left = record::thin_batch(batch, [this](auto& record, offset at) { return keeps(record, at); });
  auto count = left ? left->record_count : batch.record_count(); // what cannot be read stays as it is
  removed_records_ += static_cast<std::uint64_t>(batch.record_count() - count);
  if (count == 0 && batch.record_count() > 0 && !is_remembered(batch))
    return cover(batch, out);
  finish(out);
  if (count == batch.record_count())
    out.push_back(data);
  else
    out.push_back(count == 0 ? record::without_records(batch) : std::move(left->data));
}

/// As Kafka does: what has no key, from a time when the topic was not compacted, goes.
bool compaction::keeps(const record::record_view& record, offset at) const {
  if (at >= end_)
    return true;
  if (!record.key || (!record.value && at < order_.tombstones_end && at < order_.tombstones_needed_from))
    return false;
  return latest_.find(*record.key) <= at;
}

bool compaction::is_remembered(const record::batch_view& batch) const {
  return batch.has_producer_id()
         && std::binary_search(order_.remembered.begin(), order_.remembered.end(), batch.base_offset());
}

void compaction::cover(const record::batch_view& batch, std::vector<bytes>& out) {
  auto epoch = batch.partition_leader_epoch();
  auto follows = empty_ && empty_->last + 1 == batch.base_offset() && empty_->epoch == epoch
                 && batch.last_offset() - empty_->base <= std::numeric_limits<std::int32_t>::max();
  if (!follows) {
    finish(out);
    empty_ = covered{batch.base_offset(), batch.last_offset(), epoch};
  }
  empty_->last = batch.last_offset();
}

void compaction::finish(std::vector<bytes>& out) {
  if (empty_)
    out.push_back(record::empty_batch(empty_->base, empty_->last, empty_->epoch));
  empty_.reset();
}

} // namespace troupe::storage
