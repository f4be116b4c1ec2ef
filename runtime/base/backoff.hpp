// Exponential back-off: each pause is twice the one before, up to a limit. The unit is the caller's.
#pragma once

#include <algorithm>
#include <cstdint>

namespace troupe {

/// For a caller that keeps the last pause, which is zero before the first.
template <class Duration>
constexpr Duration next_backoff(Duration last, Duration first, Duration longest) {
  return std::min(std::max(2 * last, first), longest);
}

/// For a caller that counts its attempts: `first`, doubled that many times.
constexpr std::int64_t doubled_backoff(std::int64_t doublings, std::int64_t first, std::int64_t longest) {
  for (; doublings > 0 && first > 0 && first < longest; --doublings)
    first *= 2;
  return std::min(first, longest);
}

} // namespace troupe
