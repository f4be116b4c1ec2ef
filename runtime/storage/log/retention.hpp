// Decides which of a log's oldest segments retention removes. Pure.
#pragma once

#include "runtime/storage/log/log_options.hpp"
#include "runtime/storage/log/log_types.hpp"

#include <span>

namespace troupe::storage {

/// -1 is no limit.
struct retention_limits {
  std::int64_t age_ms = -1;
  std::int64_t size_bytes = -1;
  bool counts_from_write = false; ///< records are never older than their write, whatever their timestamps say

  /// The time that a segment's age counts from; no_timestamp if it is not known.
  timestamp_ms time_of(const segment_info& segment) const noexcept;
  /// Whether the oldest `part_bytes` of a log of `log_bytes` may go, given the time of their newest record.
  bool expires(timestamp_ms newest, std::uint64_t part_bytes, std::uint64_t log_bytes, timestamp_ms now) const noexcept;
};

inline retention_limits retention_of(const log_options& options) noexcept {
  return {options.retention_ms, options.retention_bytes, options.retention_counts_from_write};
}

/// The records below `before` leave the partition, on every replica and in the object store.
struct deletion {
  offset before{0};
};

/// One replica gives up its copy of the records below `end`. The partition may still have them.
struct eviction {
  offset end{0};
};

struct retention_query {
  std::span<const segment_info> segments;
  offset flushed_end;
  std::uint64_t log_bytes = 0; ///< with what is not flushed
  offset log_start;            ///< segments below it go in any case
  offset limit;                ///< no segment that ends above it goes
  retention_limits limits{};
  timestamp_ms now = no_timestamp;
};

std::size_t removable_segments(const retention_query& query) noexcept;

} // namespace troupe::storage
