// What the background scan keeps across restarts, in the file `scan` of the data directory. See docs/design/formats.md.
#pragma once

#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

struct offset_range {
  offset from{0};
  offset end = no_offset;

  friend bool operator==(const offset_range&, const offset_range&) = default;
};

struct scan_state {
  timestamp_ms started_at = no_timestamp;            ///< the current pass, or else the last one
  timestamp_ms completed_at = no_timestamp;          ///< the last complete pass
  std::optional<topic_partition> partition{};        ///< where the current pass is; nothing between passes
  offset_range left{};                               ///< of that partition
  std::uint64_t checked_bytes = 0;                   ///< by the current pass
  std::map<topic_partition, offset_range> corrupt{}; ///< not repaired; checked again at the next start

  friend bool operator==(const scan_state&, const scan_state&) = default;
};

constexpr std::size_t scan_state_max_bytes = 16 << 20;

inline std::string scan_state_path(const std::string& directory) { return directory + "/scan"; }

std::string encode_scan_state(const scan_state& state);
/// Error: corrupt.
result<scan_state> decode_scan_state(std::string_view content);

} // namespace troupe::storage
