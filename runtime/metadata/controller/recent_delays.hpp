// The delays of the last minute, from which the controller derives timeouts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

namespace troupe::metadata {

/// Times are of a monotonic clock, in milliseconds.
class recent_delays {
public:
  static constexpr std::int64_t window_ms = 60'000;

  void add(std::int64_t delay_ms, std::int64_t now_ms) {
    std::erase_if(delays_, [now_ms](const delay& one) { return !one.is_recent(now_ms); });
    delays_.insert(std::ranges::upper_bound(delays_, delay_ms, std::greater{}, &delay::length_ms), {delay_ms, now_ms});
  }

  std::int64_t count(std::int64_t now_ms) const {
    return std::ranges::count_if(delays_, [now_ms](const delay& one) { return one.is_recent(now_ms); });
  }

  /// The length that `times` of them have reached; 0 if there are fewer.
  std::int64_t reached_ms(int times, std::int64_t now_ms) const {
    for (const auto& one : delays_)
      if (one.is_recent(now_ms) && --times == 0)
        return one.length_ms;
    return 0;
  }

private:
  struct delay {
    std::int64_t length_ms;
    std::int64_t ended_ms;

    bool is_recent(std::int64_t now_ms) const { return now_ms - ended_ms < window_ms; }
  };

  std::vector<delay> delays_; ///< the longest first
};

} // namespace troupe::metadata
