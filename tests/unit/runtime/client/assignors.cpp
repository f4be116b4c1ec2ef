#define CAF_SUITE assignors
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/client/group/classic_protocol.hpp"

using namespace troupe;
using namespace troupe::client;

namespace {

std::vector<node_id> sized(std::size_t partitions) { return std::vector<node_id>(partitions); }

/// "a: x-0 x-1; b:; "
std::string assigned(const assignor& which, const std::vector<member_subscription>& members,
                     const topic_leaders& topics) {
  auto given = run_assignor(which, members, topics);
  if (!given)
    return given.error().detail;
  std::string text;
  for (auto& [member, share] : *given) {
    text += member + ":";
    for (auto& partition : share.partitions)
      text += " " + partition.to_string();
    text += "; ";
  }
  return text;
}

} // namespace

CAF_TEST(range divides each topic among its subscribers with static members first) {
  CAF_CHECK_EQUAL(assigned(range_assignor(), {{"a", {}, {"x"}}, {"b", {}, {"x", "y", "gone"}}, {"c", {}, {"x"}}},
                           {{"x", sized(7)}, {"y", sized(2)}}),
                  "a: x-0 x-1 x-2; b: x-3 x-4 y-0 y-1; c: x-5 x-6; ");
  CAF_CHECK_EQUAL(assigned(range_assignor(), {{"a", {}, {"x"}}, {"b", {}, {"x"}}}, {{"x", sized(1)}}), "a: x-0; b:; ");
  CAF_CHECK_EQUAL(assigned(range_assignor(), {{"a", {}, {"x"}}, {"b", "i", {"x"}}}, {{"x", sized(1)}}), "a:; b: x-0; ");
}

CAF_TEST(round robin continues across topics and skips other subscribers) {
  CAF_CHECK_EQUAL(assigned(round_robin_assignor(), {{"a", {}, {"x", "y"}}, {"b", {}, {"x"}}, {"c", {}, {"x", "y"}}},
                           {{"x", sized(4)}, {"y", sized(2)}}),
                  "a: x-0 x-3 y-1; b: x-1; c: x-2 y-0; ");
}

CAF_TEST(of two claims the later generation wins) {
  const partition_set claim{{"x", partition_id{0}}};
  CAF_CHECK_EQUAL(assigned(cooperative_sticky_assignor(),
                           {{"a", {}, {"x"}, "", claim, 3}, {"b", {}, {"x"}, "", claim, 4}}, {{"x", sized(2)}}),
                  "a: x-1; b: x-0; ");
}

CAF_TEST(a faulty assignor is reported) {
  const member_assignment same{{{"x", partition_id{0}}}};
  auto twice = [&](auto&, auto&) { return group_assignment{{"a", same}, {"b", same}}; };
  auto throws = [](auto&, auto&) -> group_assignment { throw std::runtime_error{"oops"}; };
  CAF_CHECK_EQUAL(assigned({"mine", twice}, {{"a"}, {"b"}}, {}), "assignor mine assigned x-0 twice");
  CAF_CHECK_EQUAL(assigned({"mine", throws}, {{"a"}}, {}), "assignor mine threw an exception: oops");
}

CAF_TEST(sticky assignments settle in two rounds and move no more than a newcomer needs) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    random_source random{seed};
    const topic_leaders topics{{"x", sized(1 + random.below(20))}, {"y", sized(1 + random.below(5))}};
    auto total = topics.at("x").size() + topics.at("y").size();
    std::vector<member_subscription> members;
    for (int step = 0; step < 10; ++step) {
      auto leaves = members.size() > 1 && random.below(3) == 0;
      if (leaves)
        members.erase(members.begin());
      else
        members.push_back({std::to_string(random.next()), {}, {"x", "y"}});
      for (auto allowed : {leaves ? 0 : total / members.size(), std::size_t{0}}) {
        auto given = run_assignor(cooperative_sticky_assignor(), members, topics).value();
        std::size_t revoked = 0;
        for (auto& member : members) {
          auto before = std::exchange(member.owned, given[member.member_id].partitions);
          revoked += without(before, member.owned).size();
        }
        CAF_REQUIRE_LESS_OR_EQUAL(revoked, allowed);
      }
      partition_set all;
      for (auto& member : members) {
        CAF_REQUIRE_LESS_OR_EQUAL(member.owned.size() - total / members.size(), 1U);
        all.insert(member.owned.begin(), member.owned.end());
      }
      CAF_REQUIRE_EQUAL(all.size(), total);
    }
  }
}
