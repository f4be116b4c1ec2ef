#define CAF_SUITE call_schedule
#include "caf/test/unit_test.hpp"

#include "runtime/worker/call_schedule.hpp"
#include "runtime/worker/input_barrier.hpp"

using namespace troupe;
using namespace troupe::worker;
using namespace std::chrono_literals;

CAF_TEST(an attempt that hangs frees its slot and its late result counts once) {
  call_schedule schedule{{{"t", {{}, "", "done", {.concurrency = 1, .timeout = 100ms}}}}};
  for (const auto* id : {"a", "b", "c"})
    schedule.committed(sized("k", id), encode_call({.deadline_ms = 150, .task = "t"}));
  CAF_CHECK(schedule.advance(0).size() == 1 && schedule.advance(99).empty());
  const auto second = schedule.advance(100).at(0).current;
  CAF_CHECK(second.id() == "b" && second.timeout() == 50ms);
  CAF_CHECK(schedule.take_outcomes().at(0).retry_at_ms == 200);
  for (const auto* text : {"first", "second"})
    schedule.ended({sized("k", "a"), 1, task_end::kind::returned, text}, 120);
  CAF_CHECK(schedule.advance(150).empty() && !schedule.due_at_ms());
  std::vector<std::string> values;
  for (const auto& one : schedule.take_outcomes())
    values.push_back(one.value);
  CAF_CHECK_EQUAL(values, (std::vector<std::string>{"first", "unknown t the deadline has passed",
                                                    "failed t the deadline has passed"}));
}

CAF_TEST(a barrier waits for a partition for as long as it moves) {
  const client::named_partition input{"in", partition_id{0}};
  input_barrier barrier;
  auto passes = [&](std::int64_t position, std::int64_t now_ms) {
    barrier.await({input});
    barrier.note_ends({{input, offset{9}}});
    barrier.check([&](const auto&) { return offset{position}; }, now_ms);
    return barrier.is_passed();
  };
  CAF_CHECK(!passes(1, 0) && !passes(2, 70'000) && !passes(2, 129'999));
  CAF_CHECK(passes(2, 130'000) && passes(2, 130'001));
  CAF_CHECK(!passes(3, 130'002) && passes(9, 130'003));
}
