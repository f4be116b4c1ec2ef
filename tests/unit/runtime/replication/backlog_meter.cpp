#define CAF_SUITE backlog_meter

#include "runtime/replication/backlog_meter.hpp"

#include <caf/test/unit_test.hpp>

using namespace troupe;

CAF_TEST(only what exceeds the new writes counts) {
  replication::backlog_meter meter;
  auto fetch = [&](int from, int high_watermark) {
    return meter.backlog_bytes(offset{from}, offset{from + 100}, offset{high_watermark}, 1'000);
  };
  CAF_CHECK_EQUAL(fetch(0, 5'000), 1'000U);
  CAF_CHECK_EQUAL(fetch(100, 5'030), 700U);
  CAF_CHECK_EQUAL(fetch(200, 5'180), 0U);
  CAF_CHECK_EQUAL(fetch(300, 5'180), 500U);
  CAF_CHECK_EQUAL(fetch(400, 5'180), 1'000U);
}
