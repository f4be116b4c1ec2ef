#include "runtime/storage/log/compaction_plan.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// Tombstones may outlive delete.retention.ms by this fraction of it, so that few marks are enough.
constexpr std::int64_t marks_per_retention = 8;

} // namespace

bool exceeds_compaction_lag(const segment_info& segment, const log_options& options, timestamp_ms now) noexcept {
  auto is_late = [&](timestamp_ms time) { return time > no_timestamp && now - time > options.compaction_lag_max_ms; };
  return is_late(segment.first_timestamp) || is_late(segment.newest_time()) || is_late(segment.appended_at);
}

std::optional<compaction_plan> plan_compaction(std::span<const segment_info> segments,
                                               std::span<const compaction_mark> marks, offset stable_end,
                                               const log_options& options, timestamp_ms now, offset removable_end) {
  compaction_plan plan;
  plan.dirty_from = std::max(compacted_end_of(marks), segments.empty() ? offset{0} : segments.front().base);
  std::uint64_t clean_bytes = 0;
  std::uint64_t dirty_bytes = 0;
  auto is_late = false;
  for (auto& i = plan.segments; i + 1 < segments.size() && segments[i + 1].base <= stable_end; ++i) {
    const auto& segment = segments[i];
    auto is_dirty = segments[i + 1].base > plan.dirty_from;
    auto lag_min_ms = options.compaction_lag_min_ms;
    if (is_dirty && lag_min_ms > 0 && now - segment.newest_time() < lag_min_ms)
      break;
    (is_dirty ? dirty_bytes : clean_bytes) += segment.size_bytes;
    is_late |= is_dirty && exceeds_compaction_lag(segment, options, now);
  }
  auto all_bytes = static_cast<double>(clean_bytes + dirty_bytes);
  auto are_records_due =
      dirty_bytes > 0 && (is_late || static_cast<double>(dirty_bytes) > options.dirty_ratio_min * all_bytes);
  auto are_tombstones_due =
      clean_bytes > 0 && !marks.empty() && !is_recompacted(marks)
      && marks.back().end <= std::min(removable_end, segments[plan.segments].base)
      && now - marks.back().at > std::max(options.delete_retention_ms, options.compaction_lag_max_ms);
  if (!are_records_due && !are_tombstones_due)
    return std::nullopt;
  for (const auto& mark : marks)
    if (now - mark.at >= options.delete_retention_ms)
      plan.tombstones_end = mark.end;
  return plan;
}

std::vector<compaction_mark> marks_with(std::vector<compaction_mark> marks, compaction_mark newest,
                                        std::int64_t delete_retention_ms) {
  while (marks.size() > 1 && newest.at - marks[1].at >= delete_retention_ms)
    marks.erase(marks.begin());
  auto count = marks.size();
  if (count > 1 && newest.at - marks[count - 2].at < delete_retention_ms / marks_per_retention)
    marks.pop_back();
  marks.push_back(newest);
  return marks;
}

} // namespace troupe::storage
