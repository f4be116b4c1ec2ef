#define CAF_SUITE offset_queue
#include "caf/test/unit_test.hpp"

#include "runtime/client/broker_errors.hpp"
#include "runtime/client/group/offset_queue.hpp"

using namespace troupe;
using namespace troupe::client;

namespace {

named_partition orders(std::int32_t partition) { return {"orders", partition_id{partition}}; }

std::vector<std::int32_t> looked_up(const std::optional<member_request>& request) {
  return std::get<wire::offset_fetch_request>(request.value()).topics->at(0).partition_indexes;
}

} // namespace

CAF_TEST(waiting lookups share a request and an open transaction delays only its own) {
  membership member;
  offset_queue queue{member};
  auto first = queue.fetch({orders(0)}, 100);
  queue.fetch({orders(1)}, 100);
  CAF_CHECK_EQUAL(looked_up(queue.next_fetch()), (std::vector{0, 1}));
  queue.fetch({orders(2)}, 100);

  wire::offset_fetch_response response;
  auto& topic = response.topics.emplace_back();
  topic.name = "orders";
  topic.partitions.resize(2);
  topic.partitions[0].committed_offset = 7;
  topic.partitions[1].partition_index = 1;
  topic.partitions[1].error_code = wire::number(wire::error_code::unstable_offset_commit);
  CAF_CHECK(!queue.on_fetched(member_response{response}));
  auto outcomes = queue.take_outcomes();
  CAF_REQUIRE_EQUAL(outcomes.size(), 1u);
  CAF_CHECK_EQUAL(outcomes[0].ticket, first);
  CAF_CHECK(outcomes[0].offsets.size() == 1 && outcomes[0].offsets.at(orders(0)).next == offset{7});

  queue.commit({{orders(3), {offset{1}}}}, 100);
  queue.fetch({orders(3)}, 100);
  CAF_CHECK_EQUAL(looked_up(queue.next_fetch()), (std::vector{1, 2}));
}
