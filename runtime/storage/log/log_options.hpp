// The limits of one partition's log: when to roll, flush, expire and compact.
#pragma once

#include "runtime/base/limits.hpp"

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>

namespace troupe::storage {

struct log_options {
  std::uint64_t segment_bytes = 1 * limits::gib;
  std::int64_t segment_ms = 7 * 24 * 3600 * std::int64_t{1000};
  std::int64_t retention_ms = 7 * 24 * 3600 * std::int64_t{1000}; ///< -1: for ever
  std::int64_t retention_bytes = -1;                              ///< -1: no limit
  std::uint64_t index_interval_bytes = 4096;
  std::uint64_t flush_bytes = 1 * limits::mib;      ///< a flush is due when so much is durable and not flushed
  std::int64_t flush_ms = 10'000;                   ///< ... or when the oldest of it is that old
  std::uint64_t flush_max_bytes = 32 * limits::mib; ///< what one order writes at the most
  std::uint64_t straight_bytes = 256 * limits::kib; ///< when so much is to become durable, it goes straight to segments
  std::int64_t producer_expiration_ms = 24 * 3600 * std::int64_t{1000};
  bool compacts = false;
  double dirty_ratio_min = 0.5;           ///< compact when more than that part of the log was not compacted yet
  std::int64_t compaction_lag_min_ms = 0; ///< ... which no record is before it is that old
  std::int64_t compaction_lag_max_ms = std::numeric_limits<std::int64_t>::max(); ///< ... but when one is that old
  std::int64_t delete_retention_ms = 24 * 3600 * std::int64_t{1000}; ///< tombstones stay so long, once compacted
  std::int64_t segment_jitter_ms = 0; ///< each segment rolls up to this much before segment_ms
  /// Called at an append, if set. While it returns true, small_straight_bytes applies instead of straight_bytes.
  std::function<bool()> prefers_bypass = {};
  std::uint64_t small_straight_bytes = 12 * limits::kib;
  std::uint64_t cached_straight_bytes = 64 * limits::kib; ///< likewise after append_cached(): no producer waits
  bool retention_counts_from_write = false;               ///< see retention_limits
  bool packs_producers = false;                           ///< see producer_state
  bool reports_changes = false; ///< flush requests carry flush_request::changes, not all producers and transactions
};

} // namespace troupe::storage
