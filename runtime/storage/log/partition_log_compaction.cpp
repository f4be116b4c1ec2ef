// The part of the partition log that has itself compacted.
#include "runtime/base/check.hpp"
#include "runtime/storage/log/partition_log.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Tombstones may stay longer than asked for by this part of it: so few marks are enough.
constexpr std::int64_t marks_per_retention = 8;
/// After a failure: the disk may be full, or a segment rotten.
constexpr std::int64_t pause_ms = 60'000;

} // namespace

// The last segment is written to. Of the others, those that nobody can cut off any more and that are old enough.
std::optional<compaction_order> partition_log::next_compaction(timestamp_ms now, offset high_watermark,
                                                               offset replicated_end) {
  auto is_busy = compaction_ || is_cutting_ || (outstanding_ && outstanding_->replaced_end > offset{0});
  if (!options_.compacts || is_busy || now < compaction_rests_until_)
    return std::nullopt;
  date_segments(now);
  compaction_order order;
  order.dirty_from = std::max(compacted_end(), segments_.empty() ? offset{0} : segments_.front().base);
  std::uint64_t clean_bytes = 0;
  std::uint64_t dirty_bytes = 0;
  auto is_late = false;
  auto stable_end = last_stable(high_watermark);
  for (std::size_t i = 0; i + 1 < segments_.size() && segment_end(i) <= stable_end; ++i) {
    auto& segment = segments_[i];
    auto is_dirty = segment_end(i) > order.dirty_from;
    auto lag_min_ms = options_.compaction_lag_min_ms;
    if (is_dirty && lag_min_ms > 0 && now - segment.newest_time() < lag_min_ms)
      break;
    (is_dirty ? dirty_bytes : clean_bytes) += segment.size_bytes;
    is_late |= is_dirty && segment.first_timestamp != no_timestamp
               && now - segment.first_timestamp > options_.compaction_lag_max_ms;
    order.segments.push_back(extent(i));
  }
  auto all_bytes = static_cast<double>(clean_bytes + dirty_bytes);
  if (dirty_bytes == 0 || !(is_late || static_cast<double>(dirty_bytes) > options_.dirty_ratio_min * all_bytes))
    return std::nullopt;
  order.partition = name_;
  order.round = ++compaction_round_;
  for (auto& mark : compacted_)
    if (now - mark.at >= options_.delete_retention_ms)
      order.tombstones_end = mark.end;
  for (auto& [id, producer] : producers_.producers()) {
    order.active_producers.push_back(id);
    for (auto& batch : producer.batches)
      order.remembered.push_back(batch.base);
  }
  std::sort(order.active_producers.begin(), order.active_producers.end());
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
    part.segment.appended_at = std::max(part.segment.appended_at, segments_[i].newest_time());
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
    placed.checkpoint.compacted = outstanding_->compacted = marks_with({part.compacted_end, compaction_->ended_at});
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

/// Of those that are old enough for tombstones to go the newest says all; of the others one for each part of the time
/// that they stay.
std::vector<compaction_mark> partition_log::marks_with(compaction_mark newest) const {
  auto marks = compacted_;
  auto is_old = [&](const compaction_mark& mark) { return newest.at - mark.at >= options_.delete_retention_ms; };
  while (marks.size() > 1 && is_old(marks[1]))
    marks.erase(marks.begin());
  auto count = marks.size();
  if (count > 1 && newest.at - marks[count - 2].at < options_.delete_retention_ms / marks_per_retention)
    marks.pop_back();
  marks.push_back(newest);
  return marks;
}

void partition_log::cut_compacted(offset end) {
  for (auto& mark : compacted_)
    mark.end = std::min(mark.end, end);
}

} // namespace troupe::storage
