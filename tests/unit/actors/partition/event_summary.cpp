#define CAF_SUITE event_summary
#include "caf/test/unit_test.hpp"

#include "actors/partition/event_summary.hpp"

using namespace troupe;

CAF_TEST(a few events need no summary) {
  event_summary events;
  for (int round = 0; round < 2; ++round) {
    for (int partition = 0; partition < 5; ++partition)
      events.log(partition_event::truncated, "orders", partition, "truncating");
    events.log(partition_event::replica_removed, "orders", 0, "deleting");
    CAF_CHECK(events.flush().empty());
  }
}

CAF_TEST(a thousand events become one line that names the largest topics) {
  event_summary events;
  for (int partition = 0; partition < 989; ++partition)
    events.log(partition_event::truncated, "orders", partition, "truncating");
  for (char name = 'a'; name <= 'k'; ++name)
    events.log(partition_event::truncated, std::string(1, name), 0, "truncating");
  auto lines = events.flush();
  CAF_REQUIRE_EQUAL(lines.size(), 1u);
  CAF_CHECK_EQUAL(lines[0], "995 more truncations to match the leader: orders (984), a (1), b (1), c (1), d (1), "
                            "e (1), f (1), g (1), h (1), i (1) and 2 other topic(s)");
  CAF_CHECK(events.flush().empty());
}
