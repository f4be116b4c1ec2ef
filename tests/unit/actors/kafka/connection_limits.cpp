#define CAF_SUITE kafka_connection_limits

#include "actors/kafka/server/connection_limits.hpp"

#include "caf/test/unit_test.hpp"

CAF_TEST(connections wait after a burst until the rate allows them or is lifted) {
  constexpr std::int64_t now_ns = 7'000'000'000;
  troupe::kafka::connection_limits shared;
  shared.set({.per_second = 4});
  for (int i = 0; i < 4; ++i) {
    CAF_CHECK_EQUAL(shared.delay_ns(now_ns), 0);
    shared.count_connection(now_ns);
  }
  CAF_CHECK_EQUAL(shared.delay_ns(now_ns), 250'000'000);
  CAF_CHECK_EQUAL(shared.delay_ns(now_ns + 250'000'000), 0);
  shared.set({});
  CAF_CHECK_EQUAL(shared.delay_ns(now_ns), 0);
}
