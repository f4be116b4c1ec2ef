#define CAF_SUITE send_window
#include "runtime/net/send_window.hpp"

#include "caf/test/unit_test.hpp"

#include <algorithm>

using troupe::net::send_window;

namespace {

constexpr std::int64_t base_bytes = 768'000;
constexpr std::int64_t one_ms = 1'000'000;

/// A sender that keeps its window full. What the path cannot hold waits in a queue, which delays heartbeats too.
struct busy_path {
  busy_path(std::int64_t rate, std::int64_t delay) : bytes_per_ms(rate), delay_ms(delay) {
    window.on_round_trip(-delay_ms * one_ms, 0);
  }

  /// Returns the share of the path's rate that was used, in percent.
  std::int64_t run(std::int64_t time_ms) {
    std::int64_t total_bytes = 0;
    peak_bytes = 0;
    for (const auto end_ms = now_ms + time_ms; now_ms < end_ms;) {
      const auto size = static_cast<std::int64_t>(window.size_bytes());
      const auto delivered = std::min(bytes_per_ms, size / delay_ms);
      window.on_delivered(delivered, ++now_ms * one_ms);
      if (now_ms % 200 == 0)
        window.on_round_trip((now_ms - std::max(delay_ms, size / bytes_per_ms)) * one_ms, now_ms * one_ms);
      total_bytes += delivered;
      peak_bytes = std::max(peak_bytes, size);
    }
    return 100 * total_bytes / (bytes_per_ms * time_ms);
  }

  std::int64_t bytes_per_ms;
  std::int64_t delay_ms;
  std::int64_t now_ms = 0;
  std::int64_t peak_bytes = 0;
  send_window window{base_bytes};
};

} // namespace

CAF_TEST(the window settles at twice what the path holds and never grows with its own queue) {
  busy_path path{1, 30};
  for (const std::int64_t rate : {100'000, 1'000, 30'000'000}) {
    path.bytes_per_ms = rate;
    path.run(60'000);
    path.run(300'000);
    CAF_CHECK_EQUAL(path.peak_bytes, base_bytes + std::min<std::int64_t>(rate * 2 * 30, send_window::growth_max_bytes));
  }
}

CAF_TEST(the rate recovers within 15 seconds of any change of the route) {
  for (const std::int64_t rate : {1'000, 20'000, 100'000})
    for (const std::int64_t before_ms : {1, 10, 100})
      for (const std::int64_t after_ms : {1, 25, 100, 200})
        for (std::int64_t age_ms = 1'000; age_ms < 12'000; age_ms += 1'500) {
          busy_path path{rate, before_ms};
          path.run(age_ms);
          path.delay_ms = after_ms;
          path.run(15'000);
          CAF_CHECK_GREATER_OR_EQUAL(path.run(10'000), 95);
        }
}
