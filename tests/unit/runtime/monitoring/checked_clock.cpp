#define CAF_SUITE checked_clock
#include "runtime/monitoring/checked_clock.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;

namespace {

constexpr std::int64_t day_ms = 86'400'000;
constexpr std::int64_t true_ms = 20'000 * day_ms;

struct wrong_machine final : clock_port {
  explicit wrong_machine(std::int64_t days) : ahead_ms(days * day_ms) {}
  timestamp_ms wall() const override { return timestamp_ms{true_ms + slept_ms + ahead_ms}; }
  std::int64_t monotonic_ns() const override { return 0; }
  std::int64_t since_boot_ms() const override { return slept_ms; }
  std::int64_t ahead_ms;
  std::int64_t slept_ms = 0;
};

/// Errors are in days.
struct timed_node {
  explicit timed_node(std::int64_t days = 0) : machine(days) {}

  /// Returns whether there is a majority.
  bool meet(std::vector<std::int64_t> peers, bool has_own_vote = true) {
    for (auto& one : peers)
      one = true_ms + one * day_ms;
    return clock.compare(peers, has_own_vote);
  }
  bool shows(std::int64_t expiry, std::int64_t wall, std::int64_t latest) const {
    auto at = [this](std::int64_t days) { return timestamp_ms{true_ms + machine.slept_ms + days * day_ms}; };
    return clock.expiry_wall() == at(expiry) && clock.wall() == at(wall) && clock.latest_wall() == at(latest);
  }

  wrong_machine machine;
  monitoring::checked_clock clock{machine};
};

} // namespace

CAF_TEST(an outlier uses the time of the majority even after it has lost its peers) {
  for (auto days : {8, -8}) {
    timed_node node{days};
    for (const auto& peers : std::vector<std::vector<std::int64_t>>{{0, 0}, {0}, {}}) {
      CAF_CHECK_EQUAL(node.meet(peers), peers.size() == 2);
      CAF_CHECK(node.shows(std::min(days, 0), 0, std::max(days, 0)));
    }
  }
}

CAF_TEST(a jump deletes nothing until a majority confirms it) {
  timed_node node;
  node.meet({0, 0});
  node.machine.ahead_ms = 8 * day_ms;
  CAF_CHECK(node.shows(0, 0, 8));
  CAF_CHECK(node.meet({8, 0}) && node.shows(8, 8, 8));
}

CAF_TEST(a wrong majority neither hastens expiry nor dates a mark early) {
  timed_node node;
  CAF_CHECK(node.meet({8, 8}) && node.shows(0, 8, 8));
  CAF_CHECK(node.meet({-8, -8}) && node.shows(-8, -8, 0));
}

CAF_TEST(two nodes that have never agreed expire by the earlier clock) {
  timed_node ahead{8}, right;
  CAF_CHECK(!ahead.meet({0}) && ahead.shows(0, 8, 8));
  CAF_CHECK(!right.meet({8}) && right.shows(0, 0, 8));
  CAF_CHECK(!ahead.meet({}) && ahead.shows(0, 8, 8));
}

CAF_TEST(a worker does not break a tie) {
  timed_node worker{8};
  CAF_CHECK(!worker.meet({0, 8}, false) && worker.shows(0, 8, 8));
  CAF_CHECK(worker.meet({0, 0, 8}, false) && worker.shows(0, 0, 8));
}

CAF_TEST(a lone node notices a jump and follows small steps) {
  timed_node node;
  for (auto days : {30, -30, 0}) {
    node.machine.ahead_ms = days * day_ms;
    node.meet({});
    CAF_CHECK(node.shows(std::min(days, 0), days, std::max(days, 0)));
  }
  for (int step = 0; step < 10; ++step) {
    node.machine.ahead_ms += 50'000;
    node.meet({});
    CAF_CHECK(node.clock.expiry_wall() == node.machine.wall());
  }
}

CAF_TEST(sleep is no jump and a jump is accepted when it has lasted as long as it is large) {
  timed_node node;
  node.machine.slept_ms = 30 * day_ms;
  CAF_CHECK(node.shows(0, 0, 0));
  node.meet({});
  node.machine.ahead_ms = 2 * day_ms;
  for (auto expiry : {0, 2}) {
    node.machine.slept_ms += day_ms;
    node.meet({});
    CAF_CHECK(node.shows(expiry, 2, 2));
  }
}

CAF_TEST(the text of an error does not change with the delay of a probe) {
  for (auto delay_ms : {-900, 900}) {
    CAF_CHECK_EQUAL(monitoring::clock_error_text(2 * day_ms + delay_ms), "2 days ahead");
    CAF_CHECK_EQUAL(monitoring::clock_error_text(-90'000 + delay_ms), "1 minute behind");
  }
}
