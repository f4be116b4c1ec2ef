#define CAF_SUITE stop_check
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/stop_check.hpp"

using namespace troupe::metadata;

namespace {

/// Three voters and brokers, and a fourth broker without replicas.
stop_facts healthy() {
  return {{{1, true, true}, {2, true, true}, {3, true, true}, {4, false, true}}, {{"t/0", {1, 2, 3}, {1, 2, 3}, 2}}};
}

std::string obstacles(const stop_facts& facts, std::int32_t node) {
  std::string kinds;
  for (const auto& obstacle : check_stop(facts, node).obstacles)
    kinds += (kinds.empty() ? "" : " ") + obstacle.kind;
  return kinds;
}

} // namespace

CAF_TEST(any node of a healthy cluster may stop) {
  for (auto node : {1, 2, 3, 4})
    CAF_CHECK(check_stop(healthy(), node).allows(false));
  CAF_CHECK(!check_stop(healthy(), 5).is_known);
}

CAF_TEST(a node that is down holds all others but not itself) {
  auto facts = healthy();
  facts.nodes[1].follows_quorum = false;
  CAF_CHECK_EQUAL(obstacles(facts, 1), "node_down quorum"); // before it is fenced
  facts.nodes[1].is_fenced = true;
  facts.partitions[0].in_sync = {1, 3};
  CAF_CHECK_EQUAL(obstacles(facts, 1), "node_down quorum below_min_isr");
  CAF_CHECK_EQUAL(obstacles(facts, 4), "node_down");
  CAF_CHECK(!check_stop(facts, 4).allows(true));
  CAF_CHECK(check_stop(facts, 2).is_stopped && check_stop(facts, 2).allows(false));
}

CAF_TEST(a broker without replicas holds no other node) {
  auto facts = healthy();
  facts.nodes[3] = {4, false, true, true, false};
  CAF_CHECK_EQUAL(obstacles(facts, 1), "");
}

CAF_TEST(a node that is sick or catching up holds all others but not itself) {
  auto facts = healthy();
  facts.nodes[2].sickness = "the disk is full";
  CAF_CHECK_EQUAL(obstacles(facts, 1), "node_sick");
  CAF_CHECK_EQUAL(obstacles(facts, 3), "");
  facts = healthy();
  facts.partitions[0].in_sync = {1};
  CAF_CHECK_EQUAL(obstacles(facts, 1), "node_catching_up node_catching_up offline");
  facts.partitions[0].in_sync = {1, 2};
  CAF_CHECK_EQUAL(check_stop(facts, 1).obstacles.at(0).text(), "node 3 is catching up in 1 partition: t/0");
  CAF_CHECK_EQUAL(obstacles(facts, 3), "");
}

CAF_TEST(what waiting cannot change needs consent) {
  auto facts = healthy();
  facts.nodes[2].is_voter = false;
  facts.partitions.push_back({"single/0", {1}, {1}, 1});
  facts.partitions.push_back({"pair/0", {1, 2}, {1, 2}, 2});
  CAF_CHECK_EQUAL(obstacles(facts, 1), "small_quorum single_replica no_spare_replica");
  CAF_CHECK(!check_stop(facts, 1).allows(false) && check_stop(facts, 1).allows(true));
  CAF_CHECK_EQUAL(obstacles(facts, 3), "");
}
