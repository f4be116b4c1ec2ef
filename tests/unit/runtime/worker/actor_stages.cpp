#define CAF_SUITE actor_stages
#include "caf/test/unit_test.hpp"

#include "runtime/worker/progress/actor_stages.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

using stage_kind = progress_stage::kind;

constexpr std::int64_t now_ms = 1'000'000;
const client::named_partition input{"in", partition_id{0}};
const client::named_partition forwarded{"a-repartition", partition_id{0}};
const listed_ends listed{{{input, offset{5}}, {forwarded, offset{9}}}};

actor_view committed(std::int64_t next, const time_mark& time = {}) {
  return {.name = "a",
          .inputs = {input},
          .repartition = {forwarded},
          .commits = client::offset_map{{input, {.next = offset{next}, .metadata = to_metadata({.time = time})}}}};
}

/// The first stage that has not ended.
std::optional<stage_kind> obstacle(actor_view actor) {
  actor.work = committed_work(actor, wall_instant{now_ms});
  for (const auto& stage : stages_of(actor, listed))
    for (const auto& [key, gauge] : stage.gauges)
      if (!stage_goals{}.is_reached(key, gauge))
        return stage.what;
  return std::nullopt;
}

} // namespace

CAF_TEST(records pass the input and then the calls and then the windows) {
  CAF_CHECK(
      obstacle(committed(
          4, {.latest = event_instant{70}, .closed_until = event_instant{60}, .held_since = wall_instant{now_ms}}))
      == stage_kind::upstream);
  CAF_CHECK(
      obstacle(committed(
          5, {.latest = event_instant{70}, .closed_until = event_instant{60}, .held_since = wall_instant{now_ms}}))
      == stage_kind::calls);
  CAF_CHECK(
      obstacle(committed(
          5, {.latest = event_instant{70}, .closed_until = event_instant{60}, .held_since = wall_instant{now_ms + 1}}))
      == stage_kind::windows);
  CAF_CHECK(!obstacle(committed(
      5, {.latest = event_instant{70}, .closed_until = event_instant{70}, .held_since = wall_instant{now_ms + 1}})));
}

CAF_TEST(a call counts although the clock of its node is ahead) {
  CAF_CHECK(
      obstacle(committed(5, {.held_since = wall_instant{now_ms + 500}, .committed_at = wall_instant{now_ms + 500}}))
      == stage_kind::calls);
}

CAF_TEST(forwarded records count only while the actor reads them) {
  for (const auto direct : {false, true}) {
    auto actor = committed(5, {.is_direct = direct});
    (*actor.commits)[forwarded].next = offset{8};
    CAF_CHECK_EQUAL(obstacle(actor).has_value(), !direct);
  }
}

CAF_TEST(the commit of a former input holds nothing) {
  auto actor = committed(5);
  (*actor.commits)[{"former", partition_id{0}}].metadata =
      to_metadata(input_mark{.time = {.held_since = wall_instant{1}}});
  CAF_CHECK(!obstacle(actor));
}

CAF_TEST(nothing has passed an actor whose commits are unknown) {
  auto actor = committed(5);
  actor.commits.reset();
  CAF_CHECK(obstacle(actor).has_value());
  CAF_CHECK_EQUAL(stages_of(actor, listed).size(), stages_of(committed(5), listed).size());
}

CAF_TEST(a source counts until it has reached the present) {
  for (const auto reached : {now_ms - 1, now_ms}) {
    actor_view source{.name = "a", .commits = client::offset_map{}, .is_paused = true};
    (*source.commits)[{"a-changelog", partition_id{0}}].metadata =
        to_metadata(input_mark{.time = {.source_reached = wall_instant{reached}}});
    CAF_CHECK_EQUAL(obstacle(source).has_value(), reached < now_ms);
  }
}
