// Metadata can go back in time, and what was lost may have given out epochs and ids that clients and logs still hold.
#pragma once

#include "runtime/base/types.hpp"

#include <algorithm>

namespace troupe::metadata {

/// Skipped after a recovery, a restore, or the adoption of a newer head.
constexpr std::int32_t epoch_gap = 1'000'000;
constexpr std::int64_t producer_id_gap = 1'000'000'000;

/// Above every id that a cluster has given out by `now`, if it began at an earlier floor and has used fewer than 10,000
/// a second. A clock that is far ahead does not use up the ids.
constexpr producer_id producer_id_floor(timestamp_ms now) {
  return producer_id{std::clamp<std::int64_t>(now.value(), 0, 5'000'000'000'000) * 10};
}

} // namespace troupe::metadata
