#define CAF_SUITE stream_progress
#include "caf/test/unit_test.hpp"

#include "runtime/worker/stream_progress.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

const client::named_partition first{"in", partition_id{0}};
const client::named_partition second{"in", partition_id{1}};
const client::named_partition forwarded{"a-repartition", partition_id{0}};

struct lone_instance {
  progress_times at(std::int64_t now_ms, std::int64_t position, const surveyed_partition& found) {
    core.move_to({{first, {offset{position}}}});
    core.add({now_ms, now_ms, false, {{first, found}}}, now_ms);
    return core.reached(false);
  }

  stream_progress core{std::nullopt};
};

surveyed_partition committed(std::int64_t position, std::int64_t end, std::int64_t event_ms) {
  return {offset{end}, offset{end}, offset{position}, event_ms};
}

input_survey shared(std::int64_t now_ms, const surveyed_partition& one, const surveyed_partition& other,
                    std::int64_t forwarded_end = 0) {
  return {now_ms, now_ms, true, {{first, one}, {second, other}, {forwarded, {offset{forwarded_end}}}}};
}

} // namespace

CAF_TEST(only timers stop waiting for a blocked or unavailable partition) {
  for (const auto& found : {surveyed_partition{offset{9}, offset{9}}, surveyed_partition{}}) {
    lone_instance one;
    one.at(0, 1, found);
    one.at(70'000, 2, found);
    CAF_CHECK(one.at(129'999, 2, found).timers_ms == INT64_MIN);
    const auto stalled = one.at(130'000, 2, found);
    CAF_CHECK(stalled.timers_ms == 130'000 && stalled.handled_ms == INT64_MIN);
    CAF_CHECK(one.at(130'001, 3, found).timers_ms == INT64_MIN);
    CAF_CHECK(one.at(130'002, 9, {offset{9}}).handled_ms == 130'002);
  }
}

CAF_TEST(an open transaction holds up timers for as long as it lasts) {
  lone_instance one;
  one.at(0, 2, {offset{9}, offset{2}});
  CAF_CHECK(one.at(900'000, 2, {offset{9}, offset{2}}).timers_ms == INT64_MIN);
  CAF_CHECK(one.core.hides_records(second) && !one.core.hides_records(first));
  CAF_CHECK(one.at(900'001, 2, {offset{10}, offset{10}}).timers_ms == INT64_MIN);
}

CAF_TEST(time moves on for an instance that never catches up) {
  lone_instance one;
  for (std::int64_t now = 0; now < 100; ++now)
    if (const auto reached = one.at(now, now, {offset{now + 5}}); now >= 5)
      CAF_CHECK(reached.handled_ms <= now - 5 && reached.handled_ms >= now - 10);
}

CAF_TEST(only an instance that is behind holds the shared watermark) {
  auto watermark = [](const surveyed_partition& one, const surveyed_partition& other) {
    stream_progress core{forwarded};
    core.add(shared(0, one, other), 0);
    return core.reached(true).event_ms;
  };
  CAF_CHECK_EQUAL(watermark(committed(5, 6, 50), committed(9, 10, 90)), 50);
  CAF_CHECK_EQUAL(watermark(committed(5, 5, 50), committed(9, 9, 90)), 90);
  CAF_CHECK_EQUAL(watermark({offset{0}}, committed(9, 9, 90)), 90);
  CAF_CHECK_EQUAL(watermark({offset{1}}, committed(9, 9, 90)), 0);
  CAF_CHECK_EQUAL(watermark({}, committed(9, 9, 90)), 0);
}

CAF_TEST(a partition that is busy with asks follows the others) {
  stream_progress core{forwarded};
  for (std::int64_t i = 0; i < 7; ++i) {
    core.add(shared(i * 1'000, committed(i, i + 1, 50), committed(9, 9, 90)), i * 1'000);
    CAF_CHECK_EQUAL(core.reached(true).event_ms, i < 5 ? 50 : 90);
  }
}

CAF_TEST(shared time waits for the records that were forwarded) {
  stream_progress core{forwarded};
  core.add(shared(10, committed(5, 5, 50), committed(9, 9, 90), 3), 20);
  core.add(shared(15, committed(5, 5, 50), committed(8, 9, 80), 0), 21); // it overlaps, and has older ends
  CAF_CHECK(core.reached(false).handled_ms == INT64_MIN && core.reached(true).event_ms == 0);
  core.move_to({{forwarded, {offset{3}}}});
  CAF_CHECK(core.reached(true).handled_ms == 10 && core.reached(true).event_ms == 90);
}
