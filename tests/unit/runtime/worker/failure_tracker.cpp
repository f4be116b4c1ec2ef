#define CAF_SUITE failure_tracker
#include "caf/test/unit_test.hpp"

#include "runtime/worker/failures/failure_tracker.hpp"

using namespace troupe;
using namespace troupe::worker;

const client::named_partition orders{"orders", partition_id{3}};

CAF_TEST(the delay doubles for one record and starts again for the next) {
  failure_tracker tracker{{.max_restarts = 4, .backoff_max_ms = 50}};
  for (auto delay_ms : {10, 20, 40, 50, -1})
    CAF_CHECK_EQUAL(tracker.failed({"boom", orders, 7}, 0).value_or(-1), delay_ms);
  CAF_CHECK(tracker.failed({"boom", orders, 8}, 0) == 10);
  CAF_CHECK(tracker.dead_letters(orders).empty());
}

CAF_TEST(failures of timers are forgotten after a quiet minute) {
  failure_tracker tracker{{}};
  CAF_CHECK(tracker.failed({"boom"}, 0) == 10);
  CAF_CHECK(tracker.failed({"boom"}, 59'000) == 20);
  CAF_CHECK(tracker.failed({"boom"}, 120'000) == 10);
}

CAF_TEST(a dead letter is remembered until it is committed) {
  failure_tracker tracker{{.max_attempts = 2}};
  tracker.failed({"first", orders, 7}, 0);
  CAF_CHECK(tracker.dead_letters(orders).empty());
  tracker.failed({"second\n", orders, 7}, 0);
  tracker.committed({{orders, {offset{7}}}});
  CAF_CHECK(tracker.dead_letters(orders).at(7).error == "second\\n");
  tracker.committed({{orders, {offset{8}}}});
  CAF_CHECK(tracker.dead_letters(orders).empty());
}

CAF_TEST(faults of the instance use up no attempts) {
  failure_tracker tracker{{.max_attempts = 2}};
  for (int i = 0; i < 5; ++i)
    tracker.failed({"full", orders, 7, false, true, 900}, 0);
  CAF_CHECK((tracker.next_without_room(orders, 0) == std::pair<std::int64_t, std::size_t>{7, 900}));
  tracker.failed({"boom", orders, 7}, 0);
  CAF_CHECK(tracker.dead_letters(orders).empty() && !tracker.next_without_room(orders, 0));
  tracker.failed({"boom", orders, 7}, 0);
  CAF_CHECK(tracker.dead_letters(orders).at(7).attempts == 2);
}
