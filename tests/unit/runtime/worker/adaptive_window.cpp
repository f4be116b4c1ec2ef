#define CAF_SUITE adaptive_window
#include "caf/test/unit_test.hpp"

#include "runtime/worker/calls/adaptive_window.hpp"

#include <array>

using troupe::worker::adaptive_window;

namespace {

struct destination {
  bool fail(std::size_t record, std::int64_t delay_ms = 0) {
    return window.failed(window.start(now_ms), records.at(record), adaptive_window::failure::error, now_ms, delay_ms);
  }
  void succeed(std::size_t record) { window.succeeded(window.start(now_ms), records.at(record), now_ms); }

  adaptive_window window{{.size_max = 8}};
  std::array<adaptive_window::record_history, 10> records{};
  std::int64_t now_ms = 1'000;
};

} // namespace

CAF_TEST(one bad record pauses nothing and is at fault only after a later success) {
  destination to;
  const auto earlier = to.window.start(to.now_ms);
  for (int i = 0; i < 20; ++i)
    CAF_CHECK(!to.fail(0) && !to.window.is_paused());
  to.window.succeeded(earlier, {}, to.now_ms);
  CAF_CHECK(!to.fail(0));
  to.succeed(1);
  CAF_CHECK(to.fail(0) && !to.fail(0));
}

CAF_TEST(an outage leaves one probe and blames no record even if it returns) {
  destination to;
  for (const auto survivor : {8U, 9U}) {
    for (std::size_t i = 0; i < 30; ++i)
      CAF_CHECK(!to.fail(i % 10));
    CAF_CHECK(to.window.free_places(to.now_ms + 1'999) == 0 && to.window.free_places(to.now_ms + 2'000) == 1);
    to.succeed(survivor);
    CAF_CHECK(to.window.free_places(to.now_ms) == 4);
  }
}

CAF_TEST(a requested delay outlasts the attempts in flight and ends with a probe) {
  destination to;
  const auto earlier = to.window.start(to.now_ms);
  to.fail(0, 60'000);
  to.window.succeeded(earlier, {}, to.now_ms);
  CAF_CHECK(to.window.next_start_ms() == 61'000 && to.window.free_places(61'000) == 1);
  to.window.start(61'000);
  CAF_CHECK(to.window.next_start_ms() == 71'000); // a probe that does not end
}

CAF_TEST(starts keep to the rate) {
  for (const auto rate : {0.5, 30.0, 2'500.0}) {
    adaptive_window window{{.initial_size = 128, .rate_per_s = rate}};
    auto starts = 0;
    for (std::int64_t now_ms = 0; now_ms <= 10'000; now_ms += 10)
      for (auto places = window.free_places(now_ms); places > 0; --places, ++starts)
        window.abandoned(window.start(now_ms));
    CAF_CHECK(starts >= 10 * rate && starts <= 10 * rate + 1);
  }
}
