#define CAF_SUITE trial_gate
#include "caf/test/unit_test.hpp"

#include "runtime/worker/failures/trial_gate.hpp"

#include <array>

using namespace troupe;
using namespace troupe::worker;

CAF_TEST(one trial runs in a process at a time) {
  trial_gate gate;
  auto first = gate.queue(true, 0);
  auto second = gate.queue(true, 0);
  CAF_CHECK(!gate.enter(*second, 0) && gate.enter(*first, 0) && !gate.enter(*second, 0));
  first.reset();
  CAF_CHECK(gate.enter(*second, 0));
}

CAF_TEST(nodes that ask at any time take turns) {
  for (std::int64_t delay_ms = -2'000; delay_ms <= 2'000; delay_ms += 250) {
    std::array gates{trial_gate{true}, trial_gate{true}};
    std::array<std::shared_ptr<trial_gate::ticket>, 2> tickets;
    std::array<trial_claim, 2> claims{};
    std::array<int, 2> rounds_inside{};
    for (std::int64_t now_ms = 0; now_ms < 20'000; now_ms += 250) {
      const auto heard = claims; // a round late
      for (int node : {0, 1}) {
        if (now_ms == 2'000 + node * delay_ms)
          tickets[node] = gates[node].queue(true, now_ms);
        claims[node] = gates[node].update({node, {{1 - node, heard[1 - node]}}}, now_ms);
        if (tickets[node] && gates[node].enter(*tickets[node], now_ms) && ++rounds_inside[node] == 10)
          tickets[node].reset();
      }
      CAF_REQUIRE(!(tickets[0] && tickets[0]->has_entered && tickets[1] && tickets[1]->has_entered));
    }
    CAF_CHECK(rounds_inside[0] == 10 && rounds_inside[1] == 10);
  }
}

CAF_TEST(only a presumed trial stops waiting for a node that is down) {
  trial_gate gate{true};
  auto certain = gate.queue(true, 0);
  auto presumed = gate.queue(false, 0);
  CAF_CHECK(gate.update({1, {}, {2}}, 0) == trial_claim::none);
  CAF_CHECK(gate.enter(*presumed, 0).error().detail.starts_with("waiting for node 2"));
  CAF_CHECK(gate.update({1, {}, {2}}, presumed_trial_patience_ms) == trial_claim::waiting);
  auto later_ms = presumed_trial_patience_ms + trial_settle_ms;
  gate.update({1, {}, {2}}, later_ms);
  CAF_CHECK(!gate.enter(*certain, later_ms) && gate.enter(*presumed, later_ms));
  presumed.reset();
  gate.update({1}, later_ms);
  CAF_CHECK(!gate.enter(*certain, later_ms));
  gate.update({1}, later_ms + trial_settle_ms);
  CAF_CHECK(gate.enter(*certain, later_ms + trial_settle_ms));
}

CAF_TEST(a dying node holds the lock and the latest crashed records are kept) {
  trial_gate gate{true};
  for (std::int64_t time_ms = 0; time_ms <= static_cast<std::int64_t>(crashed_records_max); ++time_ms)
    gate.note_crash(nullptr, crashed_record{time_ms, "a", {"in", 0, time_ms}});
  CAF_CHECK(gate.update({1}, 0) == trial_claim::holding);
  CAF_CHECK(!gate.has_crashed("a", {"in", 0, 0}) && gate.has_crashed("a", {"in", 0, 1}));
  CAF_CHECK(!gate.has_crashed("b", {"in", 0, 1}));
}

CAF_TEST(a crashed node ends after those with lower ids are back) {
  trial_gate gate{true};
  auto delay = std::make_shared<int>();
  gate.note_crash(delay);
  gate.update({2}, 0);
  gate.update({2, {{1, trial_claim::holding}}}, 250);
  gate.update({2, {}, {1}}, 2'000);
  gate.update({2, {{3, trial_claim::holding}}}, 4'000);
  CAF_CHECK_EQUAL(delay.use_count(), 2);
  gate.update({2, {{3, trial_claim::holding}}}, 4'000 + crash_settle_ms);
  CAF_CHECK_EQUAL(delay.use_count(), 1);
}
