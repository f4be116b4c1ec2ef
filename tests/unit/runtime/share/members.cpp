#define CAF_SUITE share_members
#include "caf/test/unit_test.hpp"

#include "runtime/coordinator/share/share_assignor.hpp"
#include "tests/unit/runtime/share/share_rig.hpp"

using namespace troupe;
using namespace troupe::coordinator;

namespace {

struct fixture : share::share_rig {
  result<consumer_heartbeat_reply> beat(const std::string& member, std::int32_t member_epoch = 0) {
    share_heartbeat what{member, member_epoch};
    if (member_epoch == 0)
      what.topics = {"t"};
    return serve(what).transform([](const group_answer& reply) { return std::get<consumer_heartbeat_reply>(reply); });
  }
  auto states() { return std::get<share_states_reply>(*serve(describe_share_offsets{})).states; }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(member_tests, fixture)

CAF_TEST(a member that misses responses gets its assignment again) {
  auto first = beat("a")->epoch;
  CAF_CHECK(!beat("a", first)->assignment);
  for (const auto* other : {"b", "c"}) {
    CAF_REQUIRE(beat(other).has_value());
    CAF_CHECK_EQUAL(beat("a", first).value().assignment.value().size(), 2u);
  }
  settings.share_max_size = 3;
  CAF_CHECK(beat("d").error() == errc::group_full);
}

CAF_TEST(members survive a reload and then time out) {
  auto joined = beat("a")->epoch;
  for (const auto& record : std::exchange(group, {}).changes().next_write(0)) {
    auto [key, value] = encode(record);
    group.replay(decode_share_record({key.data(), key.size()}, std::string_view{value->data(), value->size()}).value());
  }
  group.begin(context());
  CAF_CHECK(beat("a", joined).value().epoch == joined);
  CAF_CHECK_EQUAL(group.due_ms(), now.ms + settings.share_session_timeout_ms);
  now.ms = group.due_ms();
  group.tick(context());
  CAF_CHECK(beat("a", joined).error() == errc::unknown_member);
}

CAF_TEST(an added partition starts at 0 and a deleted topic loses its state) {
  auto joined = beat("a")->epoch;
  catalog.resize("t", 5);
  CAF_CHECK_EQUAL(beat("a", joined)->assignment.value().size(), 5u);
  CAF_CHECK(states().at(3).second.start == no_offset && states().at(4).second.start == offset{0});
  catalog.resize("t", 0);
  CAF_CHECK(beat("a", joined)->assignment.value().empty() && states().empty());
}

CAF_TEST(assignments are complete and even and stable) {
  assignment_input input{{*catalog.find("t")}, {}};
  for (int round = 0; round < 200; ++round) {
    input.topics[0].partitions = 1 + static_cast<std::int32_t>(random.below(12));
    input.members.resize(1 + random.below(12), {{0}, {}});
    auto targets = assign_shared(input);
    std::vector<std::size_t> readers(static_cast<std::size_t>(input.topics[0].partitions));
    std::vector<std::size_t> loads;
    for (const auto& target : targets) {
      input.members[loads.size()].previous = target;
      loads.push_back(target.size());
      for (const auto& one : target)
        ++readers.at(static_cast<std::size_t>(one.partition.value()));
    }
    for (const auto& counts : {readers, loads})
      CAF_CHECK(std::ranges::min(counts) >= 1 && std::ranges::max(counts) - std::ranges::min(counts) <= 1);
    CAF_CHECK(assign_shared(input) == targets);
  }
}

CAF_TEST(durations follow ISO 8601) {
  CAF_CHECK(metadata::parse_start_age("by_duration:P1DT2H3M4.5S") == 93'784'500);
  CAF_CHECK(metadata::parse_start_age("by_duration:pt1m") == 60'000);
  for (const std::string bad : {"", "P", "PT", "P1", "PD", "P1H", "P1DT", "PT1S1M", "PT-1S", "PT1.5H", "PT1..S"})
    CAF_CHECK(!metadata::parse_start_age("by_duration:" + bad));
}

CAF_TEST_FIXTURE_SCOPE_END()
