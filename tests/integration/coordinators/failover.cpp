#define CAF_SUITE coordinator_failover
#include "tests/integration/coordinators/group_workshop.hpp"

#include "tests/support/seeds.hpp"

#include "caf/test/dsl.hpp" // last: its macros have everyday names

using namespace troupe;
using namespace std::chrono_literals;

namespace {

coordinator::join_group joiner(const std::string& id = {}) {
  coordinator::join_group what;
  what.who.member = id;
  what.client_id = "c";
  what.protocol_type = "consumer";
  what.protocols.push_back({"range", {}});
  what.session_timeout_ms = 10'000;
  what.rebalance_timeout_ms = 10'000;
  return what;
}

/// A stable group of one member at the leader: its id.
std::string stable_member(group_workshop& w) {
  auto joined = w.ask(w.leader(), joiner());
  w.pass(3'100ms);
  auto id = std::get<coordinator::join_group_reply>(w.answer(joined)->what).member;
  coordinator::sync_group sync;
  sync.who.member = id;
  sync.generation = 1;
  sync.assignments.push_back({id, bytes::copy_of("all")});
  CAF_CHECK_EQUAL(w.ask_code(w.leader(), sync), "none");
  return id;
}

} // namespace

CAF_TEST(the topic is made when the first client asks for a coordinator) {
  group_workshop w{3};
  CAF_CHECK_EQUAL(w.ask_code(1, coordinator::heartbeat{}), "not_coordinator");
  CAF_CHECK_EQUAL(w.ask_code(1, coordinator::find_coordinator{}), "coordinator_not_available");
  w.pass(1s);
  auto found = w.ask(2, coordinator::find_coordinator{});
  CAF_REQUIRE_EQUAL(w.code(found), "none");
  auto node = std::get<coordinator::find_coordinator_reply>(w.answer(found)->what).node.value();
  for (int id : {1, 2, 3})
    CAF_CHECK_EQUAL(w.ask_code(id, coordinator::heartbeat{{"m", {}}, 1}),
                    id == node ? "unknown_member" : "not_coordinator");
  CAF_CHECK_EQUAL(w.metrics->partitions.value(), 3);
}

CAF_TEST(a group may commit for very many partitions at once and be deleted) {
  group_workshop w{1};
  CAF_CHECK_EQUAL(w.ask_code(1, coordinator::find_coordinator{}), "coordinator_not_available");
  w.pass(1s);
  coordinator::commit_offsets all;
  for (std::int32_t i = 0; i < 30'000; ++i)
    all.offsets.push_back({{"t", i}, offset{i}, no_leader_epoch, "", {}});
  CAF_CHECK_EQUAL(w.ask_code(1, std::move(all)), "none");
  CAF_CHECK_EQUAL(w.ask_code(1, coordinator::delete_group{}), "none");
}

CAF_TEST(offsets and members are there under the next leader) {
  group_workshop w{3};
  w.make_groups();
  auto id = stable_member(w);
  auto commit = group_workshop::commit_of(7);
  commit.who.member = id;
  commit.generation = 1;
  CAF_CHECK_EQUAL(w.ask_code(w.leader(), commit), "none");
  auto before = w.leader();
  w.crash(before);
  w.fence(before);
  CAF_REQUIRE_NOT_EQUAL(w.leader(), before);
  CAF_CHECK_EQUAL(w.committed(), 7);
  CAF_CHECK_EQUAL(w.ask_code(w.leader(), coordinator::heartbeat{{id, {}}, 1}), "none");
}

CAF_TEST(who waits is sent away when another node leads) {
  group_workshop w{3};
  w.make_groups();
  auto before = w.leader();
  auto joins = w.ask(before, joiner());
  CAF_CHECK_EQUAL(w.code(joins), "waits");
  w.fence(before);
  CAF_CHECK_EQUAL(w.code(joins), "not_coordinator");
  CAF_CHECK_EQUAL(w.ask_code(before, coordinator::heartbeat{}), "not_coordinator");
}

CAF_TEST(nothing is said of offsets before all of them have been read) {
  group_workshop w{3};
  w.make_groups();
  CAF_REQUIRE_EQUAL(w.leader(), 1);
  w.cut_off(3);
  auto commits = w.ask(1, group_workshop::commit_of(7));
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.code(commits), "waits");
  w.crash(1);
  w.fence(1);
  CAF_REQUIRE_EQUAL(w.leader(), 2);
  // It has the record, and does not know whether anybody was told that it is committed.
  CAF_CHECK_EQUAL(w.ask_code(2, coordinator::fetch_offsets{}), "coordinator_loading");
  CAF_CHECK_EQUAL(w.ask_code(2, coordinator::list_groups{}), "coordinator_loading");
  w.mend(3);
  CAF_CHECK_EQUAL(w.committed(), 7);
}

CAF_TEST(a leader that is cut off commits nothing and tells nothing old) {
  group_workshop w{3};
  w.make_groups();
  auto before = w.leader();
  CAF_CHECK_EQUAL(w.commit(before, 7), "none");
  w.cut_off(before);
  auto lost = w.ask(before, group_workshop::commit_of(8));
  w.fence(before);
  CAF_REQUIRE_NOT_EQUAL(w.leader(), before);
  CAF_CHECK(w.pass_until([&] { return w.serves(w.leader()); }));
  CAF_CHECK_EQUAL(w.commit(w.leader(), 9), "none");
  w.end_lease(before);
  CAF_CHECK_EQUAL(w.ask_code(before, coordinator::fetch_offsets{}), "coordinator_not_available");
  CAF_CHECK_NOT_EQUAL(w.code(lost), "none");
  w.mend(before);
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.code(lost), "not_coordinator");
  CAF_CHECK_EQUAL(w.committed(), 9);
}

CAF_TEST(the offsets of a topic that was deleted meanwhile are not taken over) {
  group_workshop w{1};
  w.make_groups();
  CAF_CHECK_EQUAL(w.ask_code(1, group_workshop::commit_of(7, "gone")), "none");
  CAF_CHECK_EQUAL(w.committed("gone"), 7);
  w.kill_coordinator(1);
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.committed("gone"), -1);
}

CAF_TEST(nor are those of a topic that was made again meanwhile) {
  group_workshop w{1};
  w.make_groups();
  auto commit = group_workshop::commit_of(7);
  commit.offsets.front().topic.bytes[3] = 1; // another one than that which has the name now
  CAF_CHECK_EQUAL(w.ask_code(1, commit), "none");
  CAF_CHECK_EQUAL(w.committed(), 7);
  w.kill_coordinator(1);
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.committed(), -1);
}

CAF_TEST(offsets of a topic that is gone go once they can be written away) {
  group_workshop w{3};
  w.make_groups();
  auto leader = w.leader();
  CAF_CHECK_EQUAL(w.ask_code(leader, group_workshop::commit_of(7, "gone")), "none");
  for (int id : {1, 2, 3})
    if (id != leader)
      w.fence(id);
  CAF_CHECK_NOT_EQUAL(w.commit(leader, 8), "none");
  CAF_CHECK_EQUAL(w.committed("gone"), 7);
  for (int id : {1, 2, 3})
    if (id != leader)
      w.unfence(id);
  CAF_CHECK(w.pass_until([&] { return w.commit(leader, 9) == "none"; }));
  w.pass(100ms);
  CAF_CHECK_EQUAL(w.committed("gone"), -1);
}

CAF_TEST(a partition that dies takes its coordinator along and both come back) {
  group_workshop w{1};
  w.make_groups();
  CAF_CHECK_EQUAL(w.commit(1, 7), "none");
  w.kill_partition(1);
  CAF_CHECK_EQUAL(w.committed(), 7);
  CAF_CHECK_EQUAL(w.commit(1, 8), "none");
}

CAF_TEST(a coordinator that dies is started anew and tells those who wait) {
  group_workshop w{1};
  w.make_groups();
  CAF_CHECK_EQUAL(w.commit(1, 7), "none");
  auto joins = w.ask(1, joiner());
  w.kill_coordinator(1);
  CAF_CHECK_EQUAL(w.code(joins), "not_coordinator");
  CAF_CHECK_EQUAL(w.committed(), 7);
}

CAF_TEST(a write that the partition still holds does not land after a reload) {
  group_workshop w{3};
  w.make_groups();
  CAF_CHECK_EQUAL(w.commit(1, 7), "none");
  for (int follower : {2, 3})
    w.fence(follower);
  auto held = w.ask(1, group_workshop::commit_of(8));
  CAF_REQUIRE_EQUAL(w.code(held), "waits");
  w.kill_coordinator(1);
  CAF_CHECK_EQUAL(w.committed(), 7);
  w.unfence(2);
  w.pass(2s);
  w.kill_coordinator(1);
  CAF_CHECK_EQUAL(w.committed(), 7);
}

CAF_TEST(what is acknowledged never goes back) {
  auto last = test::seeds_wanted(10);
  for (std::uint64_t seed = 1; seed <= last; ++seed) {
    random_source random{seed};
    group_workshop w{3, seed};
    w.make_groups();
    std::int64_t acknowledged = -1, next = 0, taken = 0;
    int down = 0;
    for (int step = 0; step < 60; ++step) {
      if (down == 0 && random.one_in(8)) {
        down = 1 + static_cast<int>(random.below(3));
        w.crash(down, random.one_in(2));
        w.fence(down);
      } else if (down != 0 && random.one_in(4)) {
        w.restart(std::exchange(down, 0));
      }
      if (w.leader() > 0 && w.commit(w.leader(), ++next) == "none") {
        acknowledged = next;
        ++taken;
      }
      if (random.one_in(3)) {
        auto found = w.committed();
        if (found < acknowledged || found > next)
          CAF_FAIL("seed " << seed << ", step " << step << ": " << found << " where " << acknowledged
                           << " was acknowledged");
        acknowledged = found;
      }
    }
    CAF_CHECK_GREATER(taken, 10);
  }
}
