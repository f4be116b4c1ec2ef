#define CAF_SUITE coordinator_offsets
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

constexpr std::int64_t week_ms = 7ll * 24 * 60 * 60 * 1000;
constexpr group_settings short_retention{.offsets_retention_ms = 4'000, .offsets_retention_check_interval_ms = 1'000};

} // namespace

CAF_TEST(an offset shows once it is committed and survives a failover) {
  group_story s;
  s.hold(true);
  auto first = s.commit("", -1, 5);
  CAF_CHECK_EQUAL(s.code(first), "waits");
  CAF_CHECK_EQUAL(s.committed(), -1);
  s.settle();
  CAF_CHECK_EQUAL(s.code(first), "none");
  CAF_CHECK_EQUAL(s.committed(), 5);
  auto lost = s.commit("", -1, 6);
  s.settle(errc::not_enough_replicas);
  CAF_CHECK_EQUAL(s.code(lost), "not_enough_replicas");
  CAF_CHECK_EQUAL(s.committed(), 5);
  s.fail_over();
  auto all = s.ask(fetch_offsets{});
  auto& found = s.reply<fetch_offsets_reply>(all).offsets;
  CAF_REQUIRE_EQUAL(found.size(), 1u);
  CAF_CHECK_EQUAL(found[0].at.value(), 5);
  CAF_CHECK_EQUAL(found[0].epoch.value(), 1);
  CAF_CHECK_EQUAL(found[0].metadata, "m");
}

CAF_TEST(metadata that are too long are refused and the other offsets taken) {
  group_settings settings;
  settings.offset_metadata_max_bytes = 3;
  group_story s{settings};
  commit_offsets what;
  what.offsets.push_back({{"t", 0}, offset{1}, no_leader_epoch, "long", {}});
  what.offsets.push_back({{"u", 0}, offset{2}, no_leader_epoch, "abc", {}});
  auto mine = s.ask(what);
  CAF_CHECK(s.reply<commit_offsets_reply>(mine).offsets == (std::vector{errc::offset_metadata_too_large, errc::none}));
  CAF_CHECK_EQUAL(s.committed("t"), -1);
  CAF_CHECK_EQUAL(s.committed("u"), 2);
}

CAF_TEST(offsets are forgotten when the group has been empty for long enough) {
  group_story s;
  auto id = s.stable(1).front();
  s.commit(id, 1, 5);
  for (int i = 0; i < 200; ++i) { // members come and go, and it is in use
    s.pass(9'000);
    CAF_CHECK_EQUAL(s.beat(id, 1), "none");
  }
  CAF_CHECK_EQUAL(s.leave(id), "none");
  s.pass(week_ms - 1'000);
  CAF_CHECK_EQUAL(s.committed(), 5);
  s.fail_over();
  s.pass(11 * 60 * 1000);
  CAF_CHECK_EQUAL(s.committed(), -1);
  CAF_CHECK_EQUAL(s.state(), "group_not_found");
  CAF_CHECK_EQUAL(s.shard().count().groups, 0u);
  s.fail_over();
  CAF_CHECK_EQUAL(s.shard().count().groups, 0u);
}

CAF_TEST(without members an offset is kept from its commit on) {
  group_story s;
  s.commit("", -1, 5, "old");
  s.pass(week_ms / 2);
  s.commit("", -1, 6, "young");
  s.pass(week_ms / 2 + 11 * 60 * 1000);
  CAF_CHECK_EQUAL(s.committed("old"), -1);
  CAF_CHECK_EQUAL(s.committed("young"), 6);
}

CAF_TEST(the offsets of a topic go with it) {
  group_story s;
  topic_id old_id{{1}}, new_id{{2}};
  commit_offsets what;
  what.offsets = {{{"t", 0}, offset{1}, no_leader_epoch, "", old_id},
                  {{"u", 0}, offset{2}, no_leader_epoch, "", new_id}};
  s.ask(what);
  s.forget([&](auto&, auto& id) { return id == old_id; });
  CAF_CHECK_EQUAL(s.committed("t"), -1);
  CAF_CHECK_EQUAL(s.committed("u"), 2);
  s.fail_over();
  CAF_CHECK_EQUAL(s.committed("t"), -1);
}

CAF_TEST(the offsets of a topic go with it though they are still on their way to the log) {
  group_story s;
  topic_id old_id{{1}};
  commit_offsets what;
  what.offsets = {{{"t", 0}, offset{1}, no_leader_epoch, "", old_id}};
  s.hold(true);
  auto mine = s.ask(what);
  s.forget([&](auto&, auto& id) { return id == old_id; });
  s.hold(false);
  CAF_CHECK_EQUAL(s.code(mine), "none");
  CAF_CHECK_EQUAL(s.committed("t"), -1);
  s.fail_over();
  CAF_CHECK_EQUAL(s.committed("t"), -1);
}

CAF_TEST(offsets can be deleted where no member reads) {
  group_story s;
  auto id = s.stable(1).front();
  s.commit(id, 1, 5, "t");
  s.commit(id, 1, 6, "u");
  auto mine = s.ask(delete_offsets{{{"t", 0}, {"u", 0}, {"v", 0}}});
  CAF_CHECK(s.reply<delete_offsets_reply>(mine).partitions
            == (std::vector{errc::group_subscribed_to_topic, errc::none, errc::none}));
  CAF_CHECK_EQUAL(s.committed("t"), 5);
  CAF_CHECK_EQUAL(s.committed("u"), -1);
}

CAF_TEST(a group is deleted when it is empty) {
  group_story s;
  auto id = s.stable(1).front();
  s.commit(id, 1, 5);
  CAF_CHECK_EQUAL(s.ask_code(delete_group{}), "group_not_empty");
  s.leave(id);
  CAF_CHECK_EQUAL(s.ask_code(delete_group{}), "none");
  CAF_CHECK_EQUAL(s.ask_code(delete_group{}), "group_not_found");
  s.fail_over();
  CAF_CHECK_EQUAL(s.committed(), -1);
  CAF_CHECK_EQUAL(s.state(), "group_not_found");
}

CAF_TEST(offsets of a topic that a live group has dropped expire) {
  group_story s{short_retention};
  auto id = s.stable(1).front();
  s.commit(id, 1, 5, "t");
  s.commit(id, 1, 6, "dropped");
  s.pass(3'000);
  CAF_CHECK_EQUAL(s.committed("dropped"), 6);
  s.pass(2'000);
  s.fail_over();
  CAF_CHECK_EQUAL(s.committed("dropped"), -1);
  CAF_CHECK_EQUAL(s.committed("t"), 5);
}

CAF_TEST(the position of a replay does not expire) {
  group_story s{short_retention};
  for (const std::string group : {"g", "g-replay"}) {
    commit_offsets what;
    what.generation = -1;
    what.offsets.push_back({{"t", 0}, offset{5}, leader_epoch{1}, "", {}});
    s.ask(std::move(what), group);
  }
  s.pass(60'000);
  CAF_CHECK_EQUAL(s.committed(), -1);
  const auto asked = s.ask(fetch_offsets{std::vector<partition_name>{{"t", 0}}}, "g-replay");
  CAF_CHECK_EQUAL(s.reply<fetch_offsets_reply>(asked).offsets.at(0).at.value(), 5);
}

CAF_TEST(each deletion of offsets is announced with its cause) {
  group_story s{short_retention};
  for (const auto* topic : {"a", "b", "c"})
    s.commit("", -1, 1, topic);
  s.forget([](const auto& topic, const auto&) { return topic == "a"; });
  s.pass(6'000);
  s.commit("", -1, 1, "d");
  s.ask(delete_group{});
  CAF_CHECK_EQUAL(s.deletions(), "g, 1: the topic was deleted\ng, 2: they have expired\ng, 1: a client requested it\n");
}

CAF_TEST(the offsets of a placed actor do not expire) {
  group_story s{short_retention};
  s.cluster().has_actor = true;
  s.commit("", -1, 6, "t");
  s.pass(60'000);
  CAF_CHECK_EQUAL(s.committed("t"), 6);
  s.cluster().has_actor = false;
  s.pass(5'000);
  CAF_CHECK_EQUAL(s.committed("t"), -1);
}

CAF_TEST(a live group outlasts its last offset) {
  group_story s{short_retention};
  s.commit(s.stable(1).front(), 1, 6, "dropped");
  s.pass(5'000);
  s.fail_over();
  CAF_CHECK_EQUAL(s.committed("dropped"), -1);
  CAF_CHECK_EQUAL(s.state(), "Stable");
}

CAF_TEST(no offset expires while the subscriptions are unknown) {
  for (auto rebalances : {true, false}) {
    group_story s{short_retention};
    auto id = s.join_and_wait({.type = rebalances ? "consumer" : "connect"});
    s.sync(id, 1);
    s.commit(id, 1, 6, "other");
    if (rebalances)
      s.join({});
    s.pass(6'000);
    CAF_CHECK_EQUAL(s.committed("other"), 6);
  }
}

CAF_TEST(a commit in flight neither expires nor delays the expiry of others) {
  group_story s{short_retention};
  s.commit("", -1, 1, "idle");
  s.commit("", -1, 1, "busy");
  s.pass(3'000);
  s.hold(true);
  s.commit("", -1, 2, "busy");
  s.pass(2'000);
  s.hold(false);
  CAF_CHECK_EQUAL(s.committed("idle"), -1);
  CAF_CHECK_EQUAL(s.committed("busy"), 2);
}

CAF_TEST(the retention time of a commit replaces that of the broker) {
  group_story s{short_retention};
  s.ask(commit_offsets{{}, -1, {{{"short", 0}, offset{1}, no_leader_epoch, "", {}}}, 1'000});
  s.ask(commit_offsets{{}, -1, {{{"long", 0}, offset{2}, no_leader_epoch, "", {}}}, INT64_MAX});
  s.fail_over();
  s.pass(2'000);
  CAF_CHECK_EQUAL(s.committed("short"), -1);
  s.pass(60'000);
  CAF_CHECK_EQUAL(s.committed("long"), 2);
}
