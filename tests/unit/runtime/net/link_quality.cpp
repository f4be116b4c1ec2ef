#define CAF_SUITE link_quality
#include "caf/test/unit_test.hpp"

#include "runtime/net/link_quality.hpp"

using namespace troupe::net;

CAF_TEST(five reconnects in five minutes are flapping but restarts are not ) {
  link_quality flapping;
  link_quality restarting;
  for (std::int64_t now_ms = 0; now_ms < 50'000; now_ms += 10'000) {
    CAF_CHECK_EQUAL(flapping.problem(now_ms), "");
    flapping.connected(true, now_ms);
    restarting.connected(false, now_ms);
  }
  CAF_CHECK_EQUAL(restarting.problem(50'000), "");
  CAF_CHECK(flapping.problem(299'999).starts_with("the connection keeps breaking"));
  CAF_CHECK_EQUAL(flapping.problem(300'000), "");
}

CAF_TEST(losses add up over connections and are forgotten) {
  link_quality link;
  link.observe({100, 19}, 1'000);
  CAF_CHECK_EQUAL(link.problem(1'000), "");
  link.connected(true, 2'000);
  link.observe({50, 1}, 3'000);
  CAF_CHECK(link.problem(119'999).starts_with("the connection loses"));
  link.observe({60, 1}, 120'000);
  CAF_CHECK_EQUAL(link.problem(120'000), "");
}

CAF_TEST(few losses on a busy link are no problem when the counts wrap or fall) {
  link_quality link;
  link.observe({UINT32_MAX, 500}, 1'000);
  link.observe({10'000, 600}, 61'000);
  link.observe({10'001, 599}, 62'000);
  CAF_CHECK_EQUAL(link.problem(62'000), "");
}
