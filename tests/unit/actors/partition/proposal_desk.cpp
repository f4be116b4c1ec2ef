#define CAF_SUITE proposal_desk
#include "caf/test/unit_test.hpp"

#include "actors/interface/controller_messages.hpp"
#include "actors/partition/manager/proposal_desk.hpp"

using namespace troupe;

namespace {

struct desk_fixture {
  void propose(std::size_t partition, std::uint64_t attempt) {
    isr_proposed one{{{}, partition_id{static_cast<std::int32_t>(partition)}}, {}, {}};
    one.partition.topic.bytes[0] = 1;
    one.proposal.attempt = attempt;
    desk.add(one);
  }
  auto next() { return desk.next(node_id{1}, metadata::broker_epoch{1}); }
  auto time_out(std::uint64_t number) { return desk.answered({{number, 0}, errc::timed_out, {}, {}}); }

  proposal_desk desk;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(proposal_desk_tests, desk_fixture)

CAF_TEST(one request is in flight and only the newest proposal of a partition waits) {
  propose(0, 1);
  auto first = next().value().first;
  for (std::uint64_t attempt = 1; attempt <= 50; ++attempt)
    propose(1, attempt);
  CAF_CHECK(!next());
  CAF_CHECK_EQUAL(time_out(first).size(), 1u);
  auto second = next().value().first;
  CAF_CHECK(time_out(first).empty());
  auto answers = time_out(second);
  CAF_REQUIRE_EQUAL(answers.size(), 1u);
  CAF_CHECK_EQUAL(answers[0].second.attempt, 50u);
  CAF_CHECK(!next());
}

CAF_TEST(what does not fit into a request goes first in the next) {
  constexpr auto fitting = proposal_desk::partitions_max;
  for (std::size_t partition = 0; partition <= fitting; ++partition)
    propose(partition, 1);
  CAF_CHECK(time_out(next().value().first).size() == fitting);
  propose(0, 2);
  auto request = next().value().second;
  CAF_REQUIRE_EQUAL(request.partitions.size(), 2u);
  CAF_CHECK(request.partitions[0].partition.value() == fitting && request.partitions[1].partition.value() == 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
