#define CAF_SUITE coordinator_static_members
#include "caf/test/unit_test.hpp"

#include "runtime/coordinator/record_codec.hpp"
#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

/// A stable group of the static member "i" and, if wanted, a dynamic one that leads.
struct static_story : group_story {
  explicit static_story(bool leads) {
    auto other = leads ? ticket{0} : join({});
    auto mine = join({.instance = "i"});
    pass(6'000);
    id = reply<join_group_reply>(mine).member;
    leader = leads ? id : reply<join_group_reply>(other).member;
    sync(leader, 1, {{id, "mine"}}, leads ? std::optional<std::string>{"i"} : std::nullopt);
    if (!leads)
      sync(id, 1, {}, "i");
  }
  std::string id;
  std::string leader;
};

} // namespace

CAF_TEST(a process that is started anew goes on with the assignment) {
  static_story s{false};
  auto again = s.join({.instance = "i"});
  CAF_REQUIRE_EQUAL(s.code(again), "none");
  auto& joined = s.reply<join_group_reply>(again);
  CAF_CHECK_EQUAL(joined.generation, 1);
  CAF_CHECK_NOT_EQUAL(joined.member, s.id);
  CAF_CHECK_EQUAL(s.state(), "Stable");
  auto synced = s.sync(joined.member, 1, {}, "i");
  CAF_CHECK_EQUAL(s.reply<sync_group_reply>(synced).assignment.view(), "mine");
  CAF_CHECK_EQUAL(s.beat(s.id, 1, "i"), "fenced_instance");
  s.fail_over();
  CAF_CHECK_EQUAL(s.beat(joined.member, 1, "i"), "none");
  CAF_CHECK_EQUAL(s.beat(s.id, 1, "i"), "fenced_instance");
}

CAF_TEST(a leader that is started anew does not assign) {
  static_story s{true};
  auto old_client = s.join({.instance = "i"});
  CAF_REQUIRE_EQUAL(s.code(old_client), "none");
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(old_client).leader, s.id);
  CAF_CHECK(s.reply<join_group_reply>(old_client).members.empty());
  auto new_client = s.join({.instance = "i", .can_skip = true});
  auto& joined = s.reply<join_group_reply>(new_client);
  CAF_CHECK(joined.skip_assignment);
  CAF_CHECK_EQUAL(joined.leader, joined.member);
  CAF_CHECK_EQUAL(joined.members.size(), 1u);
}

CAF_TEST(the same topics in another order start no rebalance) {
  group_story s;
  s.sync(s.join_and_wait({.instance = "i", .topics = {"a", "b"}}), 1, {}, "i");
  auto again = s.join({.instance = "i", .topics = {"b", "a", "b"}});
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(again).generation, 1);
  CAF_CHECK_EQUAL(s.state(), "Stable");
}

CAF_TEST(the metadata of another protocol type is not read as topics) {
  group_story s;
  s.sync(s.join_and_wait({.instance = "i", .type = "connect"}), 1, {}, "i");
  s.join({.instance = "i", .topics = {"u"}, .type = "connect"});
  CAF_CHECK_EQUAL(s.state(), "Stable");
}

CAF_TEST(a shorter session timeout counts from the restart) {
  group_story s;
  s.sync(s.join_and_wait({.instance = "i", .session_ms = 300'000}), 1, {}, "i");
  s.join({.instance = "i", .session_ms = 10'000});
  s.pass(11'000);
  CAF_CHECK_EQUAL(s.state(), "Empty");
}

CAF_TEST(other topics need another assignment) {
  static_story s{true};
  auto again = s.join({.instance = "i", .topics = {"u"}});
  CAF_REQUIRE_EQUAL(s.code(again), "none");
  CAF_CHECK_EQUAL(s.reply<join_group_reply>(again).generation, 2);
}

CAF_TEST(who is replaced while the leader assigns makes it begin anew) {
  group_story s;
  auto other = s.join({});
  s.join({.instance = "i"});
  s.pass(6'000);
  auto again = s.join({.instance = "i"});
  CAF_CHECK_EQUAL(s.code(again), "waits");
  CAF_CHECK_EQUAL(s.state(), "PreparingRebalance");
  CAF_CHECK_EQUAL(s.code(s.join({.id = s.reply<join_group_reply>(other).member})), "none");
  CAF_CHECK_EQUAL(s.code(again), "none");
}

CAF_TEST(a static member is missed only after its session) {
  static_story s{false};
  s.join({});
  s.join({.id = s.leader});
  s.pass(9'000);
  CAF_CHECK_EQUAL(s.beat(s.id, 1, "i"), "rebalance_in_progress");
  s.pass(10'001);
  CAF_CHECK_EQUAL(s.beat(s.id, 1, "i"), "unknown_member");
  CAF_CHECK_EQUAL(s.state(), "CompletingRebalance");
}

CAF_TEST(an administrator removes a static member by its instance) {
  static_story s{true};
  auto left = s.ask(leave_group{{{"", "i"}, {"", "j"}}});
  CAF_CHECK(s.reply<leave_group_reply>(left).members == (std::vector{errc::none, errc::unknown_member}));
  CAF_CHECK_EQUAL(s.state(), "Empty");
}

CAF_TEST(a restart in a cooperative rebalance completes it) {
  auto with_partitions = [](record_writer& to, std::int32_t first, std::int32_t end) {
    to.number(std::int32_t{1}).text("t").number(end - first);
    for (auto partition = first; partition < end; ++partition)
      to.number(partition);
    return std::string{to.out.begin(), to.out.end()};
  };
  for (const auto has_failover : {false, true})
    for (const auto is_moving : {false, true}) {
      group_story s;
      record_writer subscription{1};
      subscription.number(std::int32_t{1}).text("t").blob("");
      auto owner = group_story::to_join({.instance = "i"});
      owner.protocols[0].metadata = bytes::copy_of(with_partitions(subscription, 0, 2));
      const auto first = s.ask(owner);
      const auto second = s.join({.instance = "j"});
      s.pass(6'000);
      const auto leader = s.reply<join_group_reply>(first).member;
      record_writer kept{0};
      record_writer other{0};
      s.sync(leader, 1,
             {{leader, with_partitions(kept, 0, 1)},
              {s.reply<join_group_reply>(second).member, with_partitions(other, is_moving ? 2 : 1, 3)}},
             "i");
      if (has_failover)
        s.fail_over();
      s.join({.instance = "j"});
      CAF_CHECK_EQUAL(s.state(), "Stable");
      s.join({.instance = "i"});
      CAF_CHECK_EQUAL(s.state(), is_moving ? "PreparingRebalance" : "Stable");
    }
}
