#define CAF_SUITE backoffs
#include "caf/test/unit_test.hpp"

#include "runtime/base/backoff.hpp"

using namespace troupe;

CAF_TEST(both forms double from the first pause to the longest) {
  auto last = 0;
  auto doublings = 0;
  for (auto expected : {10, 20, 40, 50, 50}) {
    last = next_backoff(last, 10, 50);
    CAF_CHECK_EQUAL(last, expected);
    CAF_CHECK_EQUAL(doubled_backoff(doublings++, 10, 50), expected);
  }
}

CAF_TEST(extreme counts neither overflow nor spin) {
  CAF_CHECK_EQUAL(doubled_backoff(-1, 10, 50), 10);
  CAF_CHECK_EQUAL(doubled_backoff(INT64_MAX, 10, 50), 50);
  CAF_CHECK_EQUAL(doubled_backoff(INT64_MAX, 0, 50), 0);
}
