// The sizes and times of a node's work with the object store.
#pragma once

#include "runtime/base/limits.hpp"

#include <algorithm>
#include <cstdint>

namespace troupe::tier {

struct tier_options {
  std::int64_t upload_interval_ms = 300'000;
  std::size_t object_bytes = 64 * limits::mib;
  std::size_t page_objects = 256;
  std::size_t cache_bytes = 256 * limits::mib;
  bool backs_up_users = false;
  std::int64_t deletion_delay_ms = 0;
  /// The node's defaults for topics, which its snapshots record.
  std::int64_t retention_ms = -1;
  std::int64_t retention_bytes = -1;
  bool cleanup_compact = false;
  bool cleanup_delete = true;

  std::size_t block_bytes() const { return std::min(object_bytes / 16, 4 * limits::mib); }
  /// How long an object outlives its last reference, for readers that still follow an older manifest.
  std::int64_t grace_ms() const { return std::clamp<std::int64_t>(2 * upload_interval_ms, 2'000, 600'000); }
  /// Between two searches for orphans, which catch writes that arrived after they had been given up.
  std::int64_t sweep_interval_ms() const { return 36 * grace_ms(); }
};

/// The pause after that many failures in a row.
constexpr std::int64_t retry_pause_ms(int failures) { return std::int64_t{100} << std::min(failures, 6); }

} // namespace troupe::tier
