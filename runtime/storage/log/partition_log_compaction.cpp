// The part of the partition log that has itself compacted.
#include "runtime/storage/log/partition_log.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// After a failure: the disk may be full, or a segment rotten.
constexpr std::int64_t pause_ms = 60'000;

} // namespace

std::optional<compaction_order> partition_log::next_compaction(timestamp_ms now, offset high_watermark,
                                                               offset replicated_end, offset removable_end) {
  auto is_busy = compaction_ || is_cutting_ || (outstanding_ && outstanding_->replaced_end > offset{0});
  if (!options_.compacts || is_busy || now < compaction_rests_until_)
    return std::nullopt;
  date_segments(now);
  auto plan = plan_compaction(segments_, compacted_, last_stable(high_watermark), options_, now, removable_end);
  if (!plan)
    return std::nullopt;
  compaction_order order;
  order.partition = name_;
  order.round = ++compaction_round_;
  order.dirty_from = plan->dirty_from;
  order.tombstones_end = plan->tombstones_end;
  for (std::size_t i = 0; i < plan->segments; ++i)
    order.segments.push_back(extent(i));
  producers_.for_each([&](const producer_memory& producer) {
    order.active_producers.push_back(producer.id);
    for (auto& batch : producer.batches)
      order.remembered.push_back(batch.base);
  });
  std::sort(order.remembered.begin(), order.remembered.end());
  order.aborted = transactions_.aborted();
  order.has_markers = transactions_.is_used();
  order.is_replicated = may_be_cut_;
  order.replicated_end = replicated_end;
  order.epochs = epochs_.starts();
  order.segment_bytes = options_.segment_bytes;
  order.index_interval_bytes = options_.index_interval_bytes;
  compaction_.emplace(compaction_state{});
  return order;
}

std::optional<flush_request> partition_log::next_roll(timestamp_ms now) {
  if (!options_.compacts || segments_.empty() || flush_outstanding() || log_end_ != flushed_end_
      || settled_end_ < flushed_end_)
    return std::nullopt;
  // A steady producer with old timestamps must not cause a roll at every check.
  const auto& active = segments_.back();
  if (active.size_bytes == 0 || now - active.appended_at < options_.flush_ms
      || !exceeds_compaction_lag(active, options_, now))
    return std::nullopt;
  seal(active.name()); // an order that fails may leave the new file behind
  flush_request order;
  order.checkpoint.segments = segments_;
  order.checkpoint.flushed_end = flushed_end_;
  begin_segment(order, flushed_end_);
  order.segment = flushed_end_;
  order.creates_segment = true;
  order.moves_log_start = true; // for a checkpoint at once: the journal does not know the new segment
  return place_order(std::move(order), log_start_, 0, unflushed_since_);
}

timestamp_ms partition_log::recompacted_at() const noexcept {
  auto has_lag_limit = options_.compaction_lag_max_ms < log_options{}.compaction_lag_max_ms;
  return has_lag_limit && is_recompacted(compacted_) ? compacted_.back().at : no_timestamp;
}

void partition_log::add_compacted(compacted_segment part, timestamp_ms now) {
  if (!compaction_ || part.round != compaction_round_)
    return;
  CHECK(part.partition == name_ && !part.replaced.empty());
  compaction_->ended_at = now;
  compaction_->parts.push_back(std::move(part));
}

void partition_log::compaction_failed(std::uint64_t round, timestamp_ms now) noexcept {
  if (compaction_ && (round == 0 || round == compaction_round_))
    rest_from_compaction(now);
}

void partition_log::rest_from_compaction(timestamp_ms now) noexcept {
  compaction_.reset();
  compaction_rests_until_ = now + pause_ms;
}

std::optional<flush_request> partition_log::next_replacement() {
  if (!compaction_ || compaction_->parts.empty() || flush_outstanding())
    return std::nullopt;
  auto part = std::move(compaction_->parts.front());
  compaction_->parts.pop_front();
  auto first = find_replaced(part);
  if (first == segments_.size()) {
    compaction_.reset();
    return std::nullopt;
  }
  auto behind = first + part.replaced.size();
  for (auto i = first; i < behind; ++i) // compaction does not make records younger
    part.segment.appended_at = std::max(part.segment.appended_at, retention_of(options_).time_of(segments_[i]));
  if (part.has_records && !part.segment.has_max_timestamp()) // tells it from a segment without records
    part.segment.first_timestamp = part.segment.appended_at;
  flush_request order;
  order.removed = part.replaced;
  order.compacted = part.segment.name();
  auto& after = order.checkpoint.segments;
  after.assign(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(first));
  after.push_back(part.segment);
  after.insert(after.end(), segments_.begin() + static_cast<std::ptrdiff_t>(behind), segments_.end());
  order.segment = after.back().name();
  order.position = after.back().size_bytes;
  order.checkpoint.flushed_end = flushed_end_;
  auto placed = place_order(std::move(order), log_start_, index_gap_bytes_, unflushed_since_);
  outstanding_->replaced_end = segment_end(behind - 1);
  outstanding_->compacted_at = compaction_->ended_at;
  if (part.compacted_end != no_offset) {
    placed.checkpoint.compacted = outstanding_->compacted =
        marks_with(compacted_, {part.compacted_end, compaction_->ended_at}, options_.delete_retention_ms);
    compaction_.reset();
  }
  return placed;
}

/// The first of the segments that it is to replace; all of them if they are not there as they were: retention has
/// removed some.
std::size_t partition_log::find_replaced(const compacted_segment& part) const noexcept {
  auto first = segment_of(part.replaced.front().base);
  auto there = first + part.replaced.size() < segments_.size();
  for (std::size_t i = 0; there && i < part.replaced.size(); ++i)
    there = segments_[first + i].name() == part.replaced[i];
  return there ? first : segments_.size();
}

void partition_log::cut_compacted(offset end) {
  for (auto& mark : compacted_)
    mark.end = std::min(mark.end, end);
}

} // namespace troupe::storage
