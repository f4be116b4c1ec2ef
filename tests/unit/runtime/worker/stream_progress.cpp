#define CAF_SUITE stream_progress
#include "caf/test/unit_test.hpp"

#include "runtime/worker/progress/stream_progress.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

const client::named_partition first{"in", partition_id{0}};
const client::named_partition second{"in", partition_id{1}};
const client::named_partition forwarded{"a-repartition", partition_id{0}};

progress_gauge ending(std::int64_t end, std::optional<std::int64_t> stable_end = {}) {
  return {.goal = end, .stable_goal = stable_end};
}

wall_bound until(std::int64_t time_ms) { return wall_bound{wall_instant{time_ms}}; }

round_start event_round(std::int64_t began_ms, bool awaits_peers, std::int64_t latest_ms) {
  return {wall_instant{began_ms}, awaits_peers, shared_times{event_instant{latest_ms}}};
}

struct lone_instance {
  progress_times at(std::int64_t now_ms, std::int64_t position, const progress_gauge& found, std::int64_t handled = 0) {
    core.move_to({{first, {offset{position}}}});
    core.add({wall_instant{now_ms}}, {{.gauges = {{first, found}}}}, {.activity = handled}, steady_instant{now_ms});
    return core.reached();
  }

  stream_progress core{{.own = {first}, .repartition_topic = forwarded.topic}};
};

input_survey shared(const progress_gauge& other, std::int64_t forwarded_end) {
  return {
      {.gauges = {{first, {0, 0}}, {second, other}, {forwarded, {forwarded_end}}}}, true, {{first, {}}, {second, {}}}};
}

} // namespace

CAF_TEST(timers wait for a blocked or unavailable partition unless a limit is set) {
  for (const auto& found : {ending(9), progress_gauge{}}) {
    lone_instance patient;
    lone_instance one{stream_progress{{.own = {first}, .repartition_topic = forwarded.topic, .max_wait_ms = 60'000}}};
    for (std::int64_t now_ms = 0; now_ms <= 900'000; now_ms += 5'000)
      CAF_CHECK(patient.at(now_ms, 2, found).handled.covers_nothing());
    one.at(0, 1, found);
    one.at(70'000, 2, found);
    one.at(71'000, 2, found);
    CAF_CHECK(one.at(129'999, 2, found).handled.covers_nothing());
    CAF_CHECK(one.at(130'000, 2, found).handled == until(130'000));
    CAF_CHECK_EQUAL(one.core.take_warnings().size(), 1U);
    CAF_CHECK(one.at(130'001, 3, found).handled.covers_nothing());
    CAF_CHECK(one.at(130'002, 9, ending(9)).handled == until(130'002));
  }
}

CAF_TEST(timers wait for an open transaction and for a partition that awaits its turn) {
  lone_instance behind_transaction;
  lone_instance busy;
  for (std::int64_t now_ms = 0; now_ms <= 900'000; now_ms += 5'000) {
    CAF_CHECK(behind_transaction.at(now_ms, 2, ending(9, 2)).handled.covers_nothing());
    CAF_CHECK(busy.at(now_ms, 2, ending(9), now_ms).handled.covers_nothing());
  }
  CAF_CHECK(behind_transaction.at(900'001, 2, ending(10, 10)).handled.covers_nothing());
}

CAF_TEST(time moves on for an instance that never catches up) {
  lone_instance one;
  for (std::int64_t now = 0; now < 300; ++now)
    if (const auto reached = one.at(now, now, ending(now + 50)); now >= 50)
      CAF_CHECK(!reached.handled.covers(wall_instant{now - 49}) && reached.handled.covers(wall_instant{now - 100}));
}

CAF_TEST(a round waits for the other instances and then for what they have forwarded) {
  stream_progress core{{.own = {first, forwarded}, .repartition_topic = forwarded.topic}};
  auto start = event_round(10, true, 90);
  start.records = intake_round{{}, true};
  CAF_CHECK(!core.add(start, shared({9, 8}, 0), {}, steady_instant{10}));
  CAF_CHECK_EQUAL(core.intake_obstacle().value().name, "in-1");
  CAF_CHECK(core.add(event_round(20, true, 95), shared({12, 9}, 3), {}, steady_instant{20}));
  CAF_CHECK(core.ends().at(forwarded) == offset{3});
  CAF_CHECK(core.reached().handled.covers_nothing() && !core.reached().latest);
  core.move_to({{forwarded, {offset{3}}}});
  CAF_CHECK(core.reached().handled == until(10) && core.reached().latest == event_instant{90});
}

CAF_TEST(only event time waits for the upstream) {
  stream_progress core{{.own = {first}, .repartition_topic = forwarded.topic}};
  auto survey = shared({0, 0}, 0);
  survey.upstream = {{progress_stage{progress_stage::kind::upstream, "parser", {{second, {5, 4}}}}}};
  core.add(event_round(10, false, 90), survey, {}, steady_instant{10});
  CAF_CHECK(core.reached().handled == until(10) && !core.reached().latest);
  CAF_CHECK_EQUAL(core.event_obstacle().value().name, "actor 'parser'");
}
