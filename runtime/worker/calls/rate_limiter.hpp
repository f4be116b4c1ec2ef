// Spaces starts evenly, so that they keep to a rate. Pure.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace troupe::worker {

class rate_limiter {
public:
  std::int64_t next_start_ms() const { return static_cast<std::int64_t>(std::ceil(next_ms_)); }

  /// Takes the next start, and returns its time. A rate of 0 is unlimited.
  std::int64_t reserve(std::int64_t now_ms, double rate_per_s) {
    const auto start_ms = std::max(now_ms, next_start_ms());
    if (rate_per_s > 0)
      next_ms_ = std::max(next_ms_, static_cast<double>(now_ms) - tolerance_ms) + 1000 / rate_per_s;
    return start_ms;
  }

private:
  /// Starts that are up to this late do not lower the rate.
  static constexpr double tolerance_ms = 20;

  double next_ms_ = 0;
};

} // namespace troupe::worker
