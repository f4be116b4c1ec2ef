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

struct compaction_plan {
  std::size_t segments = 0; ///< from the first one on
  offset dirty_from;
  offset tombstones_end; ///< below it tombstones are old enough to go
};

/// Nothing if compacting is not worth it yet. The last segment, and those that end above `stable_end`, are left out.
std::optional<compaction_plan> plan_compaction(std::span<const segment_info> segments,
                                               std::span<const compaction_mark> marks, offset stable_end,
                                               const log_options& options, timestamp_ms now);

/// Adds `newest`, and drops the marks that no longer decide when a tombstone goes.
std::vector<compaction_mark> marks_with(std::vector<compaction_mark> marks, compaction_mark newest,
                                        std::int64_t delete_retention_ms);

} // namespace troupe::storage
