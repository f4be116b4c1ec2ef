#define CAF_SUITE adaptive_window
#include "caf/test/unit_test.hpp"

#include "runtime/worker/calls/adaptive_window.hpp"

using troupe::worker::adaptive_window;
using failure = adaptive_window::failure;

namespace {

struct destination {
  void fail(bool is_repeat, std::int64_t delay_ms = 0) {
    window.failed(window.start(now_ms, is_repeat), failure::error, now_ms, delay_ms);
  }

  adaptive_window window{8, 30'000};
  std::int64_t now_ms = 1'000;
};

} // namespace

CAF_TEST(failing repeats become probes and do not delay a first attempt) {
  destination to;
  for (int i = 0; i < 20; ++i)
    to.fail(i > 0);
  CAF_CHECK(!to.window.is_down() && to.window.next_start_ms(false) == 0 && to.window.next_start_ms(true) == 3'000);
}

CAF_TEST(an outage spaces all attempts until one succeeds) {
  destination to;
  for (int i = 0; i < 30; ++i)
    to.fail(false);
  CAF_CHECK(to.window.is_down() && to.window.next_start_ms(false) == 3'000);
  to.window.succeeded(to.window.start(3'000, true), 3'001);
  CAF_CHECK(!to.window.is_probing() && to.window.next_start_ms(true) == 0 && to.window.size() == 4);
}

CAF_TEST(a requested delay holds the other records only while none succeeds) {
  destination to;
  const auto earlier = to.window.start(to.now_ms, false);
  for (int i = 0; i < 5; ++i) {
    CAF_CHECK_EQUAL(to.window.next_start_ms(false), 0);
    to.fail(false, 60'000);
  }
  to.window.succeeded(earlier, to.now_ms);
  CAF_CHECK_EQUAL(to.window.next_start_ms(false), 61'000);
}

CAF_TEST(only signs of overload shrink the window) {
  for (const auto& [kind, took_ms, delay_ms, size] : {std::tuple{failure::error, 1, 0, 4},
                                                      {failure::no_response, 1, 0, 4},
                                                      {failure::no_response, 30'000, 0, 2},
                                                      {failure::error, 1, 1'000, 3},
                                                      {failure::overload, 1, 0, 3}}) {
    adaptive_window window{8, 30'000};
    window.start(0, false);
    window.failed(window.start(0, false), kind, took_ms, delay_ms);
    CAF_CHECK_EQUAL(window.size(), size);
  }
}
