#define CAF_SUITE coordinator_members
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

CAF_TEST(members that come within the first wait are one generation) {
  group_story s;
  auto first = s.join({});
  s.pass(2'999);
  auto second = s.join({});
  CAF_CHECK_EQUAL(s.state(), "PreparingRebalance");
  s.pass(1); // somebody came: once more
  CAF_CHECK_EQUAL(s.code(first), "waits");
  s.pass(3'000);
  CAF_REQUIRE_EQUAL(s.code(first), "none");
  auto& leader = s.reply<join_group_reply>(first);
  auto& other = s.reply<join_group_reply>(second);
  CAF_CHECK_EQUAL(leader.generation, 1);
  CAF_CHECK_EQUAL(leader.protocol, "range");
  CAF_CHECK_EQUAL(leader.leader, leader.member);
  CAF_CHECK_EQUAL(leader.members.size(), 2u);
  CAF_CHECK_EQUAL(other.leader, leader.member);
  CAF_CHECK(other.members.empty());

  auto waits = s.sync(other.member, 1);
  CAF_CHECK_EQUAL(s.code(waits), "waits");
  CAF_CHECK_EQUAL(s.beat(other.member, 1), "none");
  auto assigns = s.sync(leader.member, 1, {{leader.member, "a"}, {other.member, "b"}});
  CAF_CHECK_EQUAL(s.reply<sync_group_reply>(assigns).assignment.view(), "a");
  CAF_CHECK_EQUAL(s.reply<sync_group_reply>(waits).assignment.view(), "b");
  CAF_CHECK_EQUAL(s.state(), "Stable");
}

CAF_TEST(nobody learns an assignment that is not committed) {
  group_story s;
  s.hold(true);
  auto id = s.join_and_wait({});
  auto mine = s.sync(id, 1, {{id, "a"}});
  auto again = s.sync(id, 1, {{id, "a"}}); // its client lost the connection
  CAF_CHECK_EQUAL(s.code(mine), "rebalance_in_progress");
  CAF_CHECK_EQUAL(s.code(again), "waits");
  CAF_CHECK_EQUAL(s.waiting_writes(), 1u);
  CAF_CHECK_EQUAL(s.state(), "CompletingRebalance");
  s.settle();
  CAF_CHECK_EQUAL(s.code(again), "none");
  CAF_CHECK_EQUAL(s.state(), "Stable");
}

CAF_TEST(an assignment that cannot be stored is tried in another generation) {
  group_story s;
  s.hold(true);
  auto id = s.join_and_wait({});
  auto mine = s.sync(id, 1, {{id, "a"}});
  s.settle(errc::not_enough_replicas);
  CAF_CHECK_EQUAL(s.code(mine), "not_enough_replicas");
  CAF_CHECK_EQUAL(s.state(), "PreparingRebalance");
  CAF_CHECK_EQUAL(s.code(s.join({.id = id})), "none");
}

CAF_TEST(who comes makes the others join again) {
  group_story s;
  auto ids = s.stable(2);
  auto third = s.join({});
  CAF_CHECK_EQUAL(s.beat(ids[0], 1), "rebalance_in_progress");
  auto a = s.join({.id = ids[0]});
  CAF_CHECK_EQUAL(s.code(third), "waits");
  auto b = s.join({.id = ids[1]});
  for (auto one : {a, b, third}) {
    CAF_REQUIRE_EQUAL(s.code(one), "none");
    CAF_CHECK_EQUAL(s.reply<join_group_reply>(one).generation, 2);
    CAF_CHECK_EQUAL(s.reply<join_group_reply>(one).leader, ids[0]);
  }
}

CAF_TEST(who does not join again in time is left behind) {
  group_story s;
  auto ids = s.stable(2);
  auto third = s.join({.rebalance_ms = 5'000});
  auto a = s.join({.id = ids[0], .rebalance_ms = 5'000});
  for (int i = 0; i < 12; ++i) { // it lives, and does not join
    s.pass(5'000);
    if (i < 11)
      CAF_CHECK_EQUAL(s.beat(ids[1], 1), "rebalance_in_progress");
  }
  CAF_CHECK_EQUAL(s.code(third), "none");
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(a).members.size(), 2u);
  CAF_CHECK_EQUAL(s.beat(ids[1], 1), "unknown_member");
}

CAF_TEST(joining again without new wishes changes nothing but for the leader) {
  group_story s;
  auto ids = s.stable(2);
  auto same = s.join({.id = ids[1]});
  CAF_REQUIRE_EQUAL(s.code(same), "none");
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(same).generation, 1);
  CAF_CHECK_EQUAL(s.state(), "Stable");
  auto wishes = s.join({.id = ids[1], .topics = {"t", "u"}});
  CAF_CHECK_EQUAL(s.code(wishes), "waits");
  CAF_CHECK_EQUAL(s.code(s.join({.id = ids[0]})), "none");
  CAF_CHECK_EQUAL(s.code(wishes), "none");
}

CAF_TEST(a leader that joins again assigns anew) {
  group_story s;
  auto ids = s.stable(1);
  auto again = s.join({.id = ids[0]});
  CAF_REQUIRE_EQUAL(s.code(again), "none");
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(again).generation, 2);
}

CAF_TEST(silence ends a membership and heartbeats keep it) {
  group_story s;
  auto ids = s.stable(2);
  s.pass(9'000);
  CAF_CHECK_EQUAL(s.beat(ids[0], 1), "none");
  s.pass(9'000);
  CAF_CHECK_EQUAL(s.beat(ids[1], 1), "unknown_member");
  CAF_CHECK_EQUAL(s.beat(ids[0], 1), "rebalance_in_progress");
  CAF_CHECK_EQUAL(s.code(s.join({.id = ids[0]})), "none");
}

CAF_TEST(who leaves is gone at once and the last one leaves an empty group) {
  group_story s;
  auto ids = s.stable(2);
  CAF_CHECK_EQUAL(s.leave(ids[0]), "none");
  CAF_CHECK_EQUAL(s.leave(ids[0]), "unknown_member");
  CAF_CHECK_EQUAL(s.state(), "PreparingRebalance");
  CAF_CHECK_EQUAL(s.leave(ids[1]), "none");
  CAF_CHECK_EQUAL(s.state(), "Empty");
  s.fail_over();
  CAF_CHECK_EQUAL(s.state(), "Empty");
}

CAF_TEST(a member that never asks for its assignment is removed) {
  group_story s;
  auto a = s.join({.rebalance_ms = 20'000});
  auto b = s.join({.rebalance_ms = 20'000});
  s.pass(6'000);
  auto leader = s.reply<join_group_reply>(a).member;
  auto silent = s.reply<join_group_reply>(b).member;
  s.sync(leader, 1, {{leader, "a"}});
  for (int i = 0; i < 4; ++i) { // both live
    CAF_CHECK_EQUAL(s.beat(silent, 1), "none");
    CAF_CHECK_EQUAL(s.beat(leader, 1), "none");
    s.pass(4'900);
  }
  CAF_CHECK_EQUAL(s.state(), "Stable");
  s.pass(500);
  CAF_CHECK_EQUAL(s.beat(silent, 1), "unknown_member");
  CAF_CHECK_EQUAL(s.beat(leader, 1), "rebalance_in_progress");
}

CAF_TEST(members agree on the protocol that most of them like best) {
  group_story s;
  auto a = s.join({.protocols = {"range", "sticky"}});
  s.join({.protocols = {"sticky", "range", "own"}});
  s.join({.protocols = {"own", "sticky", "range"}});
  s.pass(6'000);
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(a).protocol, "sticky");
  CAF_CHECK_EQUAL(s.code(s.join({.protocols = {"own"}})), "inconsistent_group_protocol");
  CAF_CHECK_EQUAL(s.code(s.join({.type = "connect"})), "inconsistent_group_protocol");
}

CAF_TEST(a new member gets its id first and joins with it) {
  group_story s;
  auto first = s.join({.knows_ids = true});
  CAF_CHECK_EQUAL(s.code(first), "member_id_required");
  auto id = s.reply<join_group_reply>(first).member;
  CAF_CHECK_EQUAL(id.substr(0, 7), "client-");
  CAF_CHECK_EQUAL(id.size(), 7u + 36);
  CAF_CHECK_EQUAL(s.join_and_wait({.id = id, .knows_ids = true}), id);
  // Who got an id and is gone leaves nothing behind.
  auto lost = s.join({.knows_ids = true});
  s.pass(10'001);
  CAF_CHECK_EQUAL(s.code(s.join({.id = s.reply<join_group_reply>(lost).member, .knows_ids = true})), "unknown_member");
}

CAF_TEST(members go on under another coordinator as if nothing had been) {
  group_story s;
  auto ids = s.stable(3);
  s.fail_over();
  CAF_CHECK_EQUAL(s.state(), "Stable");
  for (auto& id : ids)
    CAF_CHECK_EQUAL(s.beat(id, 1), "none");
  auto again = s.sync(ids[0], 1);
  CAF_CHECK_EQUAL(s.reply<sync_group_reply>(again).assignment.view(), "p0");
  s.pass(9'999);
  CAF_CHECK_EQUAL(s.state(), "Stable");
  s.pass(2); // and those that are silent since are gone
  CAF_CHECK_EQUAL(s.state(), "Empty");
}

CAF_TEST(placed actors do not wait for the whole initial delay) {
  group_story s;
  auto joined = s.join({.protocols = {"troupe-placement"}});
  CAF_CHECK_EQUAL(s.code(joined), "waits");
  s.pass(100);
  CAF_CHECK_EQUAL(s.code(joined), "none");
}

CAF_TEST(a heartbeat that may wait is answered when its time ends or a rebalance begins) {
  group_story s;
  const auto ids = s.stable(2);
  auto beat = [&](std::size_t who, std::int32_t wait_ms) { return s.ask(heartbeat{{ids[who], {}}, 1, wait_ms}); };
  const auto timed = beat(0, 2'000);
  const auto endless = beat(1, INT32_MAX);
  s.pass(1'999);
  CAF_CHECK_EQUAL(s.code(timed), "waits");
  s.pass(1);
  CAF_CHECK_EQUAL(s.code(timed), "none");
  s.pass(1'333); // a third of the session
  CAF_CHECK_EQUAL(s.code(endless), "none");

  const auto replaced = beat(0, 2'000);
  const auto held = beat(0, 2'000);
  const auto of_leaver = beat(1, 2'000);
  CAF_CHECK_EQUAL(s.code(replaced) + " " + s.code(held), "none waits");
  s.leave(ids[1]);
  CAF_CHECK_EQUAL(s.code(held) + " " + s.code(of_leaver), "rebalance_in_progress unknown_member");
  CAF_CHECK_EQUAL(s.code(beat(0, 2'000)), "rebalance_in_progress");
}
