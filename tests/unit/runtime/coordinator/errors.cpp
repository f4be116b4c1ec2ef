#define CAF_SUITE coordinator_errors
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

CAF_TEST(what a join is refused with) {
  group_settings settings;
  settings.max_size = 2;
  group_story s{settings};
  CAF_CHECK_EQUAL(s.ask_code(group_story::to_join({}), ""), "invalid_group");
  CAF_CHECK_EQUAL(s.ask_code(group_story::to_join({}), std::string(40'000, 'g')), "invalid_group");
  CAF_CHECK_EQUAL(s.code(s.join({.session_ms = 5'999})), "invalid_session_timeout");
  CAF_CHECK_EQUAL(s.code(s.join({.session_ms = 1'800'001})), "invalid_session_timeout");
  CAF_CHECK_EQUAL(s.code(s.join({.id = "who"})), "unknown_member");
  CAF_CHECK_EQUAL(s.code(s.join({.protocols = {}})), "inconsistent_group_protocol");
  CAF_CHECK_EQUAL(s.code(s.join({.type = ""})), "inconsistent_group_protocol");
  CAF_CHECK_EQUAL(s.code(s.join({.topics = std::vector<std::string>(100'000, "0123456789")})), "invalid_request");
  CAF_CHECK_EQUAL(s.shard().count().groups, 0u);
  s.stable(2);
  CAF_CHECK_EQUAL(s.code(s.join({})), "group_full");
  CAF_CHECK_EQUAL(s.code(s.join({.id = "who"})), "unknown_member");
  CAF_CHECK_EQUAL(s.code(s.join({.id = "who", .instance = "i"})), "unknown_member");
}

// By state: nobody, preparing, completing, stable. The member is the one that the group knows, in its generation.
CAF_TEST(what members are told in each state) {
  group_story s;
  CAF_CHECK_EQUAL(s.beat("m", 1), "unknown_member");
  CAF_CHECK_EQUAL(s.code(s.sync("m", 1)), "unknown_member");
  CAF_CHECK_EQUAL(s.code(s.commit("m", 1, 1)), "illegal_generation");
  CAF_CHECK_EQUAL(s.code(s.commit("", -1, 1)), "none");
  CAF_CHECK_EQUAL(s.code(s.commit("m", 1, 1)), "unknown_member");

  auto id = s.join_and_wait({});
  CAF_REQUIRE_EQUAL(s.state(), "CompletingRebalance");
  CAF_CHECK_EQUAL(s.beat(id, 1), "none");
  CAF_CHECK_EQUAL(s.code(s.commit(id, 1, 1)), "rebalance_in_progress");
  CAF_CHECK_EQUAL(s.code(s.commit("", -1, 1)), "unknown_member");
  CAF_CHECK_EQUAL(s.code(s.sync(id, 2)), "illegal_generation");

  s.sync(id, 1);
  CAF_REQUIRE_EQUAL(s.state(), "Stable");
  CAF_CHECK_EQUAL(s.beat(id, 1), "none");
  CAF_CHECK_EQUAL(s.beat(id, 0), "illegal_generation");
  CAF_CHECK_EQUAL(s.beat(id, 1, "i"), "unknown_member");
  CAF_CHECK_EQUAL(s.code(s.commit(id, 1, 2)), "none");
  CAF_CHECK_EQUAL(s.code(s.commit(id, 0, 2)), "illegal_generation");
  CAF_CHECK_EQUAL(s.code(s.commit(id, -1, 2)), "illegal_generation");
  CAF_CHECK_EQUAL(s.code(s.commit("", -1, 2)), "unknown_member");

  s.join({});
  CAF_REQUIRE_EQUAL(s.state(), "PreparingRebalance");
  CAF_CHECK_EQUAL(s.beat(id, 1), "rebalance_in_progress");
  CAF_CHECK_EQUAL(s.code(s.sync(id, 1)), "rebalance_in_progress");
  CAF_CHECK_EQUAL(s.code(s.commit(id, 1, 3)), "none");
}

CAF_TEST(a sync that names another protocol is refused) {
  group_story s;
  auto id = s.join_and_wait({});
  CAF_CHECK_EQUAL(s.ask_code(sync_group{{id, {}}, 1, "connect", {}, {}}), "inconsistent_group_protocol");
  CAF_CHECK_EQUAL(s.ask_code(sync_group{{id, {}}, 1, "consumer", "sticky", {}}), "inconsistent_group_protocol");
  CAF_CHECK_EQUAL(s.ask_code(sync_group{{id, {}}, 1, "consumer", "range", {}}), "none");
}

CAF_TEST(groups that are not there) {
  group_story s;
  CAF_CHECK_EQUAL(s.ask_code(describe_group{}), "group_not_found");
  CAF_CHECK_EQUAL(s.ask_code(delete_group{}), "group_not_found");
  CAF_CHECK_EQUAL(s.ask_code(delete_offsets{{{"t", 0}}}), "group_not_found");
  CAF_CHECK_EQUAL(s.leave("m"), "unknown_member");
  CAF_CHECK_EQUAL(s.committed(), -1);
  auto listed = s.ask(list_groups{});
  CAF_CHECK(s.reply<list_groups_reply>(listed).groups.empty());
}

CAF_TEST(offsets of a group of another kind are not deleted under its members) {
  group_story s;
  auto id = s.join_and_wait({.type = "connect"});
  s.sync(id, 1);
  CAF_CHECK_EQUAL(s.ask_code(delete_offsets{{{"t", 0}}}), "group_not_empty");
  auto listed = s.ask(list_groups{});
  CAF_REQUIRE_EQUAL(s.reply<list_groups_reply>(listed).groups.size(), 1u);
  CAF_CHECK_EQUAL(s.reply<list_groups_reply>(listed).groups[0].protocol_type, "connect");
}
