// Decides when a log is compacted, and tracks how far. Pure.
#pragma once

#include "runtime/storage/log/log_options.hpp"
#include "runtime/storage/log/log_types.hpp"

#include <span>

namespace troupe::storage {

/// Below it no key comes twice.
inline offset compacted_end_of(std::span<const compaction_mark> marks) noexcept {
  return marks.empty() ? offset{0} : marks.back().end;
}

/// Whether the last run found nothing new, and so has only removed tombstones.
inline bool is_recompacted(std::span<const compaction_mark> marks) noexcept {
  return marks.size() > 1 && marks[marks.size() - 2].end == marks.back().end;
}

/// Whether the segment has a record that is older than max.compaction.lag.ms.
bool exceeds_compaction_lag(const segment_info& segment, const log_options& options, timestamp_ms now) noexcept;

struct compaction_plan {
  std::size_t segments = 0; ///< from the first one on
  offset dirty_from;
  offset tombstones_end; ///< below it tombstones are old enough to go
};

/// Nothing if compacting is not worth it yet. The last segment, and those that end above `stable_end`, are left out.
/// Under max.compaction.lag.ms, a quiet log gets one more run for its tombstones, once all are below `removable_end`.
std::optional<compaction_plan> plan_compaction(std::span<const segment_info> segments,
                                               std::span<const compaction_mark> marks, offset stable_end,
                                               const log_options& options, timestamp_ms now, offset removable_end = {});

/// Adds `newest`, and drops the marks that no longer decide when a tombstone goes.
std::vector<compaction_mark> marks_with(std::vector<compaction_mark> marks, compaction_mark newest,
                                        std::int64_t delete_retention_ms);

} // namespace troupe::storage
