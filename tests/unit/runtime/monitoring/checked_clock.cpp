#define CAF_SUITE checked_clock
#include "runtime/monitoring/checked_clock.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

constexpr std::int64_t day_ms = 86'400'000;
constexpr std::int64_t true_ms = 20'000 * day_ms;

struct wrong_machine final : clock_port {
  explicit wrong_machine(std::int64_t days) : ahead_ms(days * day_ms) {}
  timestamp_ms wall() const override { return timestamp_ms{true_ms + ahead_ms}; }
  std::int64_t monotonic_ns() const override { return 0; }
  std::int64_t ahead_ms;
};

/// Node 1. Errors are in days.
struct timed_node {
  explicit timed_node(std::int64_t days = 0) : machine(days) {}

  monitoring::clock_verdict meet(std::initializer_list<std::int64_t> peers) {
    monitoring::clock_origins origins;
    for (int id = 2; auto days : peers)
      origins[node_id{id++}] = true_ms + days * day_ms;
    return clock.compare(node_id{1}, origins);
  }
  bool shows(std::int64_t expiry, std::int64_t wall) const {
    return clock.expiry_wall().value() == true_ms + expiry * day_ms && clock.wall().value() == true_ms + wall * day_ms;
  }

  wrong_machine machine;
  monitoring::checked_clock clock{machine};
};

} // namespace

CAF_TEST(an outlier uses the time of the majority even after it has lost its peers) {
  for (auto days : {8, -8}) {
    timed_node node{days};
    const monitoring::clock_origins blamed{{node_id{1}, days * day_ms}};
    CAF_CHECK(node.meet({0, 0}).ahead_ms == blamed && node.shows(0, 0));
    CAF_CHECK(node.meet({0}).ahead_ms == blamed && node.shows(0, 0));
    CAF_CHECK(node.meet({}).ahead_ms == blamed && node.shows(0, 0));
    node.machine.ahead_ms = 0;
    CAF_CHECK(node.meet({}).ahead_ms.empty());
  }
}

CAF_TEST(a jump has no effect until a majority confirms it) {
  timed_node node;
  node.meet({0, 0});
  node.machine.ahead_ms = 8 * day_ms;
  CAF_CHECK(node.shows(0, 0));
  CAF_CHECK(node.meet({8, 0}).ahead_ms.contains(node_id{3}) && node.shows(8, 8));
}

CAF_TEST(two nodes that have never agreed expire by the earlier clock) {
  timed_node ahead{8}, right;
  CAF_CHECK(!ahead.meet({0}).is_confirmed && ahead.shows(0, 8));
  CAF_CHECK(!right.meet({8}).is_confirmed && right.shows(0, 8));
  CAF_CHECK(ahead.meet({}).jump_ms > 0 && ahead.shows(0, 8));
}

CAF_TEST(a lone node notices a jump and follows small steps) {
  timed_node node;
  for (auto days : {30, -30, 0}) {
    node.machine.ahead_ms = days * day_ms;
    CAF_CHECK_EQUAL(node.meet({}).jump_ms, days * day_ms);
    CAF_CHECK(node.shows(std::min(days, 0), std::max(days, 0)));
  }
  for (int step = 0; step < 10; ++step) {
    node.machine.ahead_ms += 50'000;
    CAF_CHECK(node.meet({}).jump_ms == 0 && node.clock.expiry_wall() == node.machine.wall());
  }
}

CAF_TEST(the text of an error does not change with the delay of a probe) {
  for (auto delay_ms : {-900, 900}) {
    CAF_CHECK_EQUAL(monitoring::clock_error_text(2 * day_ms + delay_ms), "2 days ahead");
    CAF_CHECK_EQUAL(monitoring::clock_error_text(-90'000 + delay_ms), "1 minute behind");
  }
}
