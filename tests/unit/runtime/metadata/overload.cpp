#define CAF_SUITE overload
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/controller/partition_change.hpp"
#include "tests/unit/runtime/metadata/liveness_fixture.hpp"

using namespace troupe;
using namespace troupe::metadata;

namespace {

struct combined_nodes : liveness_fixture {
  /// Broker 3 sends nothing for that long, and then one heartbeat.
  void gap(std::int64_t time_ms) {
    pass(time_ms - 100, {1, 2});
    pass(100, all);
  }

  /// Broker 3 asks to be fenced, and withdraws that a second later.
  void fall_behind() {
    heartbeat(3, false, true);
    pass(900, {1, 2});
    pass(100, all);
  }

  void report(sickness_cause cause, bool is_over = false) {
    run<fencing_reply>(report_sickness{node_id{3}, epoch_of(3), {cause}, is_over});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(overload_tests, combined_nodes)

CAF_TEST(a frozen broker is fenced after the configured timeout even after one late heartbeat) {
  spread("a", {3, 1, 2});
  gap(1'400);
  CAF_CHECK_EQUAL(time_to_fence(3, {1, 2}), 1'500);
}

CAF_TEST(the timeout grows with recurring gaps and shrinks a minute later) {
  gap(1'200);
  gap(1'000);
  CAF_CHECK_EQUAL(timeout_of(3), 2'000);
  CAF_CHECK_EQUAL(timeout_of(2), 1'500);
  for (std::int64_t gap_ms : {1'900, 1'900, 3'700, 3'700, 7'000, 7'000})
    gap(gap_ms);
  CAF_CHECK_EQUAL(fencings, 0);
  CAF_CHECK_EQUAL(timeout_of(3), 9'000);
  pass(60'000, all);
  CAF_CHECK_EQUAL(time_to_fence(3, {1, 2}), 1'500);
}

CAF_TEST(a dead broker is fenced at once whatever its timeout) {
  gap(1'400);
  gap(1'400);
  core.report_dead(node_id{3}, std::nullopt);
  CAF_CHECK_EQUAL(core.due(now_ms).size(), 1u);
}

CAF_TEST(a stall of the controller counts against no broker and recurring ones lengthen all timeouts) {
  for (int i = 0; i < 2; ++i) {
    CAF_CHECK_EQUAL(timeout_of(2), 1'500);
    now_ms += 2'000;
    core.report_stall(2'000, now_ms);
    CAF_CHECK(core.silent_brokers(now_ms).empty());
    pass(100, all);
  }
  CAF_CHECK_EQUAL(timeout_of(2), 4'000);
}

CAF_TEST(the broker in the process of the controller is not fenced for silence) {
  CAF_CHECK_EQUAL(time_to_fence(1, {2, 3}), 20'000);
  CAF_CHECK(core.silent_brokers(now_ms).at(0).verdict == silence_verdict::own_broker);
}

CAF_TEST(a registration that an earlier process of the controller left is fenced) {
  fence(1);
  add_broker(1, std::nullopt, false, 77);
  CAF_CHECK_EQUAL(time_to_fence(1, {2, 3}), 1'500);
}

CAF_TEST(a connected broker that min insync replicas depends on gets the longest timeout) {
  spread("a", {1, 2, 3});
  CAF_CHECK_EQUAL(time_to_fence(3, {1, 2}), 1'500);
  CAF_CHECK_EQUAL(time_to_fence(2, {1}), 9'000);
}

CAF_TEST(a disconnected one does not ) {
  spread("a", {2, 1});
  isolate(2);
  CAF_CHECK_EQUAL(time_to_fence(2, {1, 3}), 1'500);
}

CAF_TEST(a flapping broker stays fenced until its heartbeats are regular) {
  spread("a", {3, 1, 2});
  gap(2'000);
  CAF_CHECK(!is_fenced(3));
  for (int i = 0; i < 10; ++i)
    gap(2'000);
  CAF_CHECK_EQUAL(fencings, 2);
  pass(2'900, all);
  CAF_CHECK(is_fenced(3));
  pass(100, all);
  CAF_CHECK(!is_fenced(3));
  CAF_CHECK_EQUAL(timeout_of(3), 4'000);
}

CAF_TEST(a flapping broker is unfenced at once when a partition needs it) {
  spread("a", {3, 1, 2});
  gap(2'000);
  gap(2'000);
  CAF_CHECK(is_fenced(3));
  fence(2);
  CAF_CHECK(!heartbeat(3).is_fenced);
}

CAF_TEST(a sick broker that is fenced twice within a minute stays fenced until it is healthy) {
  spread("a", {3, 1, 2});
  for (auto cause : {sickness_cause::slow_disk, sickness_cause::full_disk, sickness_cause::stale_metadata})
    for (auto begins_with_silence : {false, true}) {
      report(cause);
      begins_with_silence ? gap(2'000) : fall_behind();
      CAF_CHECK(!is_fenced(3));
      fall_behind();
      pass(50'000, all);
      CAF_CHECK(is_fenced(3));
      report(cause, true);
      CAF_CHECK(!heartbeat(3).is_fenced);
      pass(10'000, all);
    }
}

CAF_TEST(a broker that stays sick returns after a minute so that its full disk can be relieved) {
  report(sickness_cause::full_disk);
  fall_behind();
  fall_behind();
  pass(58'900, all);
  CAF_CHECK(is_fenced(3));
  pass(100, all);
  CAF_CHECK(!is_fenced(3));
}

CAF_TEST(a sick broker is not held back from a partition that has no other replica) {
  spread("a", {3});
  report(sickness_cause::slow_disk);
  fall_behind();
  fall_behind();
  CAF_CHECK(!is_fenced(3));
}

CAF_TEST(a sick broker is unfenced at once when min insync replicas depends on it) {
  spread("a", {3, 1, 2});
  report(sickness_cause::slow_disk);
  fall_behind();
  fall_behind();
  CAF_CHECK(is_fenced(3));
  fence(2);
  CAF_CHECK(!heartbeat(3).is_fenced);
}

CAF_TEST(a wrong clock keeps no broker fenced) {
  report(sickness_cause::clock);
  fall_behind();
  fall_behind();
  CAF_CHECK(!is_fenced(3));
}

CAF_TEST(leaderships return later to a broker that has flapped) {
  spread("a", {3, 1, 2});
  pass(10'000, all);
  gap(2'000);
  gap(2'000);
  pass(9'900, all);
  CAF_REQUIRE(alter("a", {1, 2, 3}).what.code == errc::none);
  CAF_CHECK(core.elections_due(now_ms).empty());
  pass(100, all);
  CAF_CHECK_EQUAL(core.elections_due(now_ms).size(), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(brokers that are all silent and connected stay in service and the first to return fences none) {
  liveness_fixture cluster{3, false};
  cluster.pass(200, {1});
  cluster.pass(20'000, {});
  cluster.pass(1'000, {2});
  cluster.pass(1'000, cluster.all);
  CAF_CHECK_EQUAL(cluster.fencings, 0);
}

CAF_TEST(the last broker is fenced after the longest timeout once it is disconnected) {
  liveness_fixture cluster{1, false};
  cluster.isolate(1);
  CAF_CHECK_EQUAL(cluster.time_to_fence(1, {}), 9'000);
}

CAF_TEST(merged deltas name all that either does) {
  liveness_fixture cluster;
  auto id = cluster.create("a", 3, 3).id;
  auto gone = cluster.create("gone", 1, 3).id;
  auto change = [&](const topic_id& of, std::size_t number) {
    auto state = cluster.image().find_topic(of)->partitions[number];
    ++state.partition_epoch;
    return to_record(of, number, state);
  };
  auto first = cluster.commit({change(id, 2), change(gone, 0), fence_broker_record{node_id{3}, cluster.epoch_of(3)}});
  auto second = cluster.commit(
      {change(id, 0), change(id, 2), topic_config_record{id, "retention.ms", "1"}, remove_topic_record{gone}});
  auto both = merge(first, second);
  CAF_CHECK(both.from == first.from && both.to == second.to && !both.everything);
  CAF_CHECK(both.brokers == nodes({3}));
  CAF_REQUIRE(both.topics.size() == 1 && both.removed_topics.size() == 1);
  CAF_CHECK(both.topics[0].id == id && both.topics[0].configs && !both.topics[0].created);
  CAF_CHECK(both.topics[0].partitions == std::vector({partition_id{0}, partition_id{2}}));
  CAF_CHECK(both.removed_topics[0]->id == gone);
}
