#define CAF_SUITE send_window
#include "runtime/net/send_window.hpp"

#include "caf/test/unit_test.hpp"

using troupe::net::send_window;

CAF_TEST(the window settles at twice what the path holds) {
  constexpr std::int64_t round_trip_ns = 30'000'000;
  send_window window;
  window.on_round_trip(round_trip_ns);
  std::int64_t now_ns = 0;
  for (const std::size_t path_bytes : {3'000'000u, 30'000u, 1'000'000'000u}) {
    for (int round = 0; round < 100; ++round) {
      window.on_round_trip(5 * round_trip_ns); // behind a queue
      window.on_delivered(std::min(path_bytes, 100'000 + window.size_bytes()), now_ns += round_trip_ns);
    }
    CAF_CHECK_EQUAL(window.size_bytes(), std::min(2 * path_bytes, send_window::max_bytes));
  }
}
