#include "runtime/storage/log/retention.hpp"

#include <algorithm>

namespace troupe::storage {

timestamp_ms retention_limits::time_of(const segment_info& segment) const noexcept {
  return counts_from_write ? std::max(segment.newest_time(), segment.appended_at) : segment.newest_time();
}

bool retention_limits::expires(timestamp_ms newest, std::uint64_t part_bytes, std::uint64_t log_bytes,
                               timestamp_ms now) const noexcept {
  return (age_ms >= 0 && now - newest > age_ms)
         || (size_bytes >= 0 && log_bytes >= static_cast<std::uint64_t>(size_bytes) + part_bytes);
}

std::size_t removable_segments(const retention_query& query) noexcept {
  auto log_bytes = query.log_bytes;
  std::size_t count = 0;
  for (std::size_t i = 0; i < query.segments.size(); ++i) {
    const auto& segment = query.segments[i];
    auto is_last = i + 1 == query.segments.size();
    if (is_last && segment.size_bytes == 0) // it marks where the log ends
      break;
    auto end = is_last ? query.flushed_end : query.segments[i + 1].base;
    auto goes = end <= query.log_start
                || query.limits.expires(query.limits.time_of(segment), segment.size_bytes, log_bytes, query.now);
    // A segment that compaction has emptied has no time, and goes together with a later one.
    auto is_empty = segment.max_timestamp.timestamp == no_timestamp && segment.first_timestamp == no_timestamp
                    && (segment.revision > 0 || segment.size_bytes == 0);
    if (end > query.limit || !(goes || is_empty))
      break;
    count = goes ? i + 1 : count;
    log_bytes -= segment.size_bytes;
  }
  return count;
}

} // namespace troupe::storage
