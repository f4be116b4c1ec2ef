#define CAF_SUITE coordinator_assignors
#include "caf/test/unit_test.hpp"

#include "runtime/coordinator/consumer/assignors.hpp"
#include "tests/unit/runtime/coordinator/group_story.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

assignment_input random_input(random_source& random, bool is_homogeneous) {
  assignment_input input;
  input.members.resize(1 + random.below(8));
  for (std::size_t topic = 0, topics = 1 + random.below(5); topic < topics; ++topic) {
    input.topics.push_back({{}, topic_id{{static_cast<std::uint8_t>(topic)}}, 1 + static_cast<int>(random.below(12))});
    for (auto& member : input.members)
      if (is_homogeneous || &member == input.members.data() || random.one_in(2))
        member.topics.push_back(topic);
  }
  return input;
}

bool subscribes(const assignment_input::member& member, const topic_partition& to) {
  return std::ranges::count(member.topics, std::size_t{to.topic.bytes[0]}) == 1;
}

bool is_complete(const assignment_input& input, const std::vector<partition_set>& targets) {
  std::set<topic_partition> missing;
  for (const auto& topic : input.topics)
    for (int i = 0; i < topic.partitions; ++i)
      missing.insert({topic.id, partition_id{i}});
  for (std::size_t i = 0; i < targets.size(); ++i)
    for (const auto& one : targets[i])
      if (missing.erase(one) == 0 || !subscribes(input.members[i], one))
        return false;
  return missing.empty();
}

/// No single move would improve it.
bool is_balanced(const assignment_input& input, const std::vector<partition_set>& targets) {
  for (const auto& donor : targets)
    for (const auto& one : donor)
      for (std::size_t i = 0; i < targets.size(); ++i)
        if (targets[i].size() + 1 < donor.size() && subscribes(input.members[i], one))
          return false;
  return true;
}

} // namespace

CAF_TEST(uniform is complete and balanced and moves only what a new member needs) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    random_source random{seed};
    auto is_homogeneous = seed % 2 == 0;
    auto input = random_input(random, is_homogeneous);
    CAF_REQUIRE(is_complete(input, assign_range(input)));
    auto before = assign_uniform(input);
    for (std::size_t i = 0; i < before.size(); ++i)
      input.members[i].previous = before[i];
    CAF_REQUIRE(is_complete(input, before) && is_balanced(input, before) && assign_uniform(input) == before);
    input.members.push_back({input.members.back().topics, {}});
    auto after = assign_uniform(input);
    CAF_REQUIRE(is_complete(input, after) && is_balanced(input, after));
    for (std::size_t i = 0; is_homogeneous && i < before.size(); ++i)
      CAF_REQUIRE(std::ranges::includes(before[i], after[i]));
  }
}

CAF_TEST(range gives a member the same partitions of each topic) {
  auto a = test_catalog::id_of("a");
  auto b = test_catalog::id_of("b");
  auto targets = assign_range({{{"a", a, 3}, {"b", b, 3}}, {{{0, 1}, {}}, {{0, 1}, {}}}});
  CAF_CHECK(targets.at(1) == (partition_set{{a, partition_id{2}}, {b, partition_id{2}}}));
}
