// The special timestamps of ListOffsets.
#pragma once

#include <cstdint>

namespace troupe::list_offset {
constexpr std::int64_t latest = -1;
constexpr std::int64_t earliest = -2;
constexpr std::int64_t max_timestamp = -3;
constexpr std::int64_t earliest_local = -4;
constexpr std::int64_t latest_tiered = -5;
constexpr std::int64_t earliest_pending_upload = -6;
} // namespace troupe::list_offset
