#define CAF_SUITE group_membership

#include "cli/group/group_membership.hpp"

#include "runtime/wire/error_code.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::command;
using wire::error_code;

namespace {

std::vector<partition_id> partitions(std::int32_t from, std::int32_t to) {
  std::vector<partition_id> all;
  for (; from < to; ++from)
    all.emplace_back(from);
  return all;
}

wire::join_group_response refusal(error_code code, const std::string& member_id = {}) {
  wire::join_group_response answer;
  answer.error_code = wire::number(code);
  answer.member_id = member_id;
  return answer;
}

wire::join_group_response generation(std::int32_t number, const std::string& leader,
                                     const std::vector<std::string>& members) {
  wire::join_group_response answer;
  answer.generation_id = number;
  answer.leader = leader;
  answer.member_id = "me";
  for (auto& member : members)
    answer.members.push_back({member, {}, bytes::copy_of(write_subscription({"orders"}))});
  return answer;
}

} // namespace

CAF_TEST(partitions are dealt in ranges) {
  auto given = assign_ranges({{"a", {"x"}}, {"b", {"x", "y", "gone"}}, {"c", {"x"}}}, {{"x", 7}, {"y", 2}});
  CAF_CHECK(given["a"]["x"] == partitions(0, 3));
  CAF_CHECK(given["b"]["x"] == partitions(3, 5));
  CAF_CHECK(given["c"]["x"] == partitions(5, 7));
  CAF_CHECK(given["b"]["y"] == partitions(0, 2));
  given = assign_ranges({{"a", {"x"}}, {"b", {"x"}}}, {{"x", 1}});
  CAF_CHECK(given["a"]["x"] == partitions(0, 1));
  CAF_CHECK(given.contains("b") && given["b"].empty());
}

CAF_TEST(what members write for each other comes back) {
  partitions_by_topic given{{"x", partitions(2, 5)}, {"y", {}}};
  auto assignment = read_assignment(write_assignment(given));
  CAF_CHECK(assignment && *assignment == given);
  auto text = write_subscription({"x", "why"});
  auto wanted = read_subscription(text + "what newer versions add");
  CAF_CHECK(wanted && *wanted == (std::vector<std::string>{"x", "why"}));
  CAF_CHECK(!read_subscription(text.substr(0, 8)));
}

CAF_TEST(a member joins and leads and reads until it has to join again) {
  group_membership member{{.group = "billing", .topic = "orders", .heartbeat_every_ms = 3'000}};
  CAF_CHECK_EQUAL(member.join_request().member_id, "");
  member.take(refusal(error_code::member_id_required, "me"));
  CAF_CHECK(member.where() == group_membership::state::outside);
  CAF_CHECK_EQUAL(member.join_request().member_id, "me");

  member.take(generation(4, "me", {"me", "other"}));
  CAF_CHECK(member.where() == group_membership::state::joined);
  CAF_CHECK(member.topics_to_deal() == std::vector<std::string>{"orders"});
  auto sync = member.sync_request({{"orders", 3}});
  CAF_CHECK_EQUAL(sync.generation_id, 4);
  CAF_REQUIRE_EQUAL(sync.assignments.size(), 2u);
  CAF_CHECK_EQUAL(sync.assignments[0].member_id, "me");

  wire::sync_group_response dealt;
  dealt.assignment = sync.assignments[0].assignment;
  member.take(dealt, 1'000);
  CAF_CHECK(member.where() == group_membership::state::reading);
  CAF_CHECK(member.partitions() == partitions(0, 2));
  CAF_CHECK(!member.heartbeat_due(3'999) && member.heartbeat_due(4'000));
  member.take(wire::heartbeat_response{}, 4'000);
  CAF_CHECK(!member.heartbeat_due(6'999));

  member.take(wire::heartbeat_response{0, wire::number(error_code::rebalance_in_progress)}, 7'000);
  CAF_CHECK(member.where() == group_membership::state::outside && member.partitions().empty());
  CAF_CHECK_EQUAL(member.join_request().member_id, "me");
}

CAF_TEST(a member that follows deals nothing and one that was given up begins anew) {
  group_membership member{{.group = "billing", .topic = "orders"}};
  member.take(generation(5, "other", {}));
  CAF_CHECK(member.topics_to_deal().empty());
  CAF_CHECK(member.sync_request({}).assignments.empty());
  wire::sync_group_response refused;
  refused.error_code = wire::number(error_code::unknown_member_id);
  member.take(refused, 0);
  CAF_CHECK(member.where() == group_membership::state::outside);
  CAF_CHECK_EQUAL(member.join_request().member_id, "");
  CAF_CHECK(group_membership::understands(refused.error_code));
  CAF_CHECK(!group_membership::understands(wire::number(error_code::group_authorization_failed)));
}
