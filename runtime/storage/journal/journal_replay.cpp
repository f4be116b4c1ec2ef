#include "runtime/storage/journal/journal_replay.hpp"

#include "runtime/base/compact_bytes.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/storage/log/epoch_cache.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

bool journal_tail::add(const journal_entry& entry, offset flushed_end) {
  while (!batches_.empty() && batches_.back().facts.end() > entry.base_offset)
    batches_.pop_back();
  cut_ = entry.is_truncation() ? std::optional{entry.next_offset} : std::nullopt;
  if (entry.base_offset < flushed_end || (entry.is_truncation() && entry.base_offset == flushed_end))
    last_flushed_epoch_ = no_leader_epoch;
  if (entry.flushed) {
    if (!flushed_)
      flushed_.emplace();
    flushed_->end = entry.next_offset;
    flushed_->last_segment = entry.flushed->base;
    flushed_->write_ends[entry.next_offset] = *entry.flushed;
    return true;
  }
  if (entry.is_truncation()) {
    if (flushed_) {
      flushed_->end = std::min(flushed_->end, entry.next_offset);
      flushed_->write_ends.erase(flushed_->write_ends.upper_bound(entry.next_offset), flushed_->write_ends.end());
    }
    return true;
  }
  if (entry.next_offset < flushed_end)
    return true;
  auto view = record::batch_view::parse(entry.batch.view());
  if (view && entry.base_offset < flushed_end)
    last_flushed_epoch_ = view->partition_leader_epoch();
  if (entry.next_offset == flushed_end)
    return true;
  if (!view || view->base_offset() != entry.base_offset || view->next_offset() != entry.next_offset)
    return false;
  batches_.push_back({compacted(entry.batch), facts_of(*view)});
  return true;
}

void journal_tail::drop_below(offset end) {
  last_flushed_epoch_ = no_leader_epoch;
  std::erase_if(batches_, [&](const tail_batch& batch) { return batch.facts.base < end; });
}

bool journal_tail::drop_other_history(const partition_checkpoint& stored) {
  const auto epoch = epoch_cache{stored.epochs}.epoch_at(stored.flushed_end - 1);
  const auto differs = !batches_.empty() && stored.log_start < stored.flushed_end && epoch != no_leader_epoch
                       && (batches_.front().facts.epoch < epoch
                           || (last_flushed_epoch_ != no_leader_epoch && last_flushed_epoch_ != epoch));
  if (differs)
    batches_.clear();
  return differs;
}

offset journal_tail::begin_of_batch_at(offset end) const noexcept {
  return batches_.empty() ? end : std::min(end, batches_.front().facts.base);
}

// The journal hears of a cut first. If the process ended before the checkpoint did, and nothing is left, the log may
// start behind its end, or where those records were that were cut off.
std::optional<std::string> journal_tail::complete(const topic_partition& name, recovered_partition& found) {
  // The first release journaled batches that it had abandoned while the journal was full. If the segments end inside
  // one, a later write has bypassed the journal and reused their offsets.
  const auto& stored = found.checkpoint;
  if (begin_of_batch_at(stored.flushed_end) < stored.flushed_end && stored.log_start != stored.flushed_end
      && std::ranges::any_of(stored.segments, [](const auto& segment) { return segment.size_bytes > 0; }))
    batches_.clear();
  found.tail = std::move(batches_);
  auto end = found.tail.empty() ? found.checkpoint.flushed_end : found.tail.back().facts.end();
  auto log_start = found.checkpoint.log_start;
  auto begin = std::min(log_start, cut_.value_or(log_start));
  if (end > log_start || (end == log_start && begin == log_start))
    return std::nullopt;
  found.checkpoint.log_start = end;
  found.begins_at = begin;
  if (cut_)
    return std::nullopt;
  return name.to_string() + ": offsets " + std::to_string(end.value()) + " to " + std::to_string(log_start.value() - 1)
         + " are missing";
}

std::string damaged_batch_sentence(const journal_entry& entry) {
  return "the journal's batch of " + entry.partition.to_string() + " at offset "
         + std::to_string(entry.base_offset.value()) + " does not match its entry header";
}

} // namespace troupe::storage
