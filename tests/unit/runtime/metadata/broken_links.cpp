#define CAF_SUITE broken_links
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/metadata/liveness_fixture.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct four_brokers : liveness_fixture {
  four_brokers() : liveness_fixture(4) { spread("a", {2, 3, 4}); }

  std::vector<node_id> sick() const {
    std::vector<node_id> found;
    for (auto node : all)
      if (sickness_of(node))
        found.push_back(node_id{node});
    return found;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(broken_links_tests, four_brokers)

CAF_TEST(a leader that reaches the controller but not its followers steps aside) {
  set_link(2, 3, false);
  pass(200, all);
  set_link(2, 4, false);
  pass(200, all);
  CAF_CHECK(alter("a", {2}).what.code == errc::ineligible_replica);
  pass(1'500, all);
  CAF_CHECK(sick() == nodes({2}) && fencings == 0);
  CAF_CHECK_EQUAL(sickness_text(sickness_of(2)), "the network is faulty: no connection with brokers 3, 4");
  CAF_CHECK(first("a").leader == node_id{3} && first("a").isr == nodes({3, 4}));
}

CAF_TEST(a leader that has shrunk the ISR to itself yields to an eligible replica) {
  CAF_REQUIRE(alter("a", {2}).what.code == errc::none);
  set_link(2, 3, false);
  set_link(2, 4, false);
  pass(2'000, all);
  CAF_CHECK(first("a").leader == node_id{3} && first("a").isr == nodes({3}));
  CAF_CHECK(alter("a", {3, 4}).what.code == errc::none);
}

CAF_TEST(one broken link costs one broker and the choice stays) {
  set_link(2, 3, false);
  pass(2'000, all);
  CAF_CHECK(sick() == nodes({3}));
  auto before = version;
  pass(30'000, all);
  CAF_CHECK(version == before);
}

CAF_TEST(the blame moves to the broker that turns out to miss more) {
  set_link(2, 3, false);
  pass(2'000, all);
  set_link(2, 4, false);
  pass(8'000, all);
  CAF_CHECK(sick() == nodes({2}));
}

CAF_TEST(a broker returns by itself and later after each relapse) {
  for (std::int64_t probation_ms : {5'000, 10'000, 20'000, 20'000}) {
    set_link(2, 3, false);
    pass(2'000, all);
    set_link(2, 3, true);
    pass(probation_ms, all);
    CAF_CHECK(sick() == nodes({3}));
    pass(100, all);
    CAF_CHECK(sick().empty());
  }
}

CAF_TEST(a short interruption and a frozen broker make no broker sick) {
  set_link(2, 3, false);
  pass(1'000, all);
  set_link(2, 3, true);
  pass(1'000, {1, 2, 3});
  isolate(4);
  pass(5'000, {1, 2, 3});
  CAF_CHECK(sick().empty() && is_fenced(4));
}

CAF_TEST(a link to a broker that steps aside for its disk costs no other) {
  run<fencing_reply>(report_sickness{node_id{2}, epoch_of(2), {sickness_cause::full_disk, "/data"}});
  set_link(2, 3, false);
  pass(5'000, all);
  CAF_CHECK(sick() == nodes({2}) && sickness_of(2).cause == sickness_cause::full_disk);
}

CAF_TEST(a new controller keeps a broker sick while its link is down) {
  set_link(2, 3, false);
  pass(2'000, all);
  core.lead(now_ms);
  pass(10'000, all);
  CAF_CHECK(sick() == nodes({3}));
  set_link(2, 3, true);
  pass(5'100, all);
  CAF_CHECK(sick().empty());
}

CAF_TEST(a broker that misses only the controller is fenced and then gets a controller that it reaches) {
  core.network().set_voters(nodes({1, 2, 3}));
  set_link(1, 4, false);
  CAF_CHECK_EQUAL(time_to_fence(4, {1, 2, 3}), 1'500);
  pass(2'000, {1, 2, 3});
  CAF_CHECK_EQUAL(sickness_of(4).detail, "no connection with the active controller, node 1");
  CAF_CHECK(successors.empty());
  pass(1'000, {1, 2, 3});
  CAF_CHECK(successors == nodes({2}));
}

CAF_TEST(a controller that misses several brokers hands the quorum over instead of fencing them) {
  core.network().set_voters(nodes({1, 2, 3}));
  set_link(1, 3, false);
  set_link(1, 4, false);
  pass(3'000, {1, 2});
  CAF_CHECK(successors == nodes({2}) && fencings == 0);
  pass(6'000, {1, 2}); // the transfer has failed
  CAF_CHECK_EQUAL(fencings, 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
