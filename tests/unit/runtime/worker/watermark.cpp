#define CAF_SUITE watermark
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/time/invariants.hpp"
#include "runtime/worker/time/watermark.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

constexpr event_instant start{1'600'000'000'000};
constexpr std::int64_t month_ms = std::int64_t{30} * 86'400'000;

/// Its event times are a year behind its clock, and count from `start`.
struct instance {
  explicit instance(watermark_settings settings = {}, watermark_surroundings around = {}) : seen(around) {
    seen.now = wall_instant{start.value() + 12 * month_ms};
    settings.takes_windows = true;
    core.load({});
    core.update(reached, seen);
    core.start(settings, false, seen.now);
    CAF_REQUIRE(core.begin(std::nullopt, seen.now));
    reads(0);
    ends_round(1'000); // the first time of all counts after a quiet second
    ends_round();
  }

  std::int64_t mark() { return times.watermark().value_or(event_epoch) - start; }

  void reads(std::int64_t time_ms, std::optional<std::int64_t> next_ms = {}) {
    core.advance({start + time_ms}, seen.now, [&] { return next_ms ? std::optional{start + *next_ms} : std::nullopt; });
    core.end_step(seen.now);
  }

  void has_timer(std::int64_t time_ms) { CAF_REQUIRE(times.schedule({std::to_string(time_ms)}, start + time_ms)); }

  /// Returns the timers that have fired.
  std::string ends_round(std::int64_t after_ms = 200) {
    const auto wanted = core.update(reached, seen);
    seen.now = seen.now + after_ms;
    reached.latest = wanted.latest;
    reached.handled = wall_bound{seen.now};
    reached.settled = seen.now;
    request = core.update(reached, seen);
    std::string fired;
    for (core.catch_up(seen.now, {}); const auto due = times.take_due_event(); core.catch_up(seen.now, {}))
      fired += due->key + " ";
    return fired;
  }

  state_store stores{1 << 20};
  time_tables times{stores};
  watermark core{times};
  watermark_surroundings seen;
  progress_times reached;
  round_request request;
};

} // namespace

CAF_TEST(records move it only while they come in the order in which they have entered) {
  instance one;
  one.reads(5);
  CAF_CHECK_EQUAL(one.mark(), 5);
  for (auto* cause : {&one.seen.upstream.has_actor, &one.seen.has_gap}) {
    const auto before = one.mark();
    *cause = true;
    one.core.update(one.reached, one.seen);
    one.reads(before + 10);
    CAF_CHECK_EQUAL(one.mark(), before);
    CAF_CHECK(one.core.update(one.reached, one.seen).is_wanted);
    one.ends_round();
    CAF_CHECK(one.mark() == before + 10 && !one.request.is_wanted);
    *cause = false;
    one.core.update(one.reached, one.seen);
    one.reads(before + 11);
    CAF_CHECK_EQUAL(one.mark(), before + 11);
  }
}

CAF_TEST(after a round it is at the latest time in whatever order the records came) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    random_source random{seed};
    instance one{{.closes_in_rounds = true}};
    std::int64_t latest_ms = 0;
    for (int round = 0; round < 5; ++round) {
      const auto before = one.mark();
      for (auto count = random.below(20); count > 0; --count) {
        const auto time_ms = static_cast<std::int64_t>(random.below(event_time_leap_ms));
        latest_ms = std::max(latest_ms, time_ms);
        one.reads(time_ms);
      }
      CAF_CHECK_EQUAL(one.mark(), before);
      one.ends_round();
      CAF_CHECK_EQUAL(one.mark(), latest_ms);
    }
  }
}

CAF_TEST(a round stops at the open window of an earlier actor) {
  instance one{{.has_time_of = true}, {.upstream = {.has_actor = true}}};
  one.has_timer(60);
  one.reads(100);
  one.reached.open = {{start + 50, "earlier"}};
  CAF_CHECK_EQUAL(one.ends_round(), "");
  CAF_CHECK(one.mark() == 50 && one.request.is_wanted && one.request.open_actor == "earlier");
  one.reached.open.clear();
  CAF_CHECK_EQUAL(one.ends_round(), "60 ");
  CAF_CHECK_EQUAL(one.mark(), 100);
}

CAF_TEST(a leap counts if a second record confirms it and not if an earlier time follows) {
  for (const auto in_rounds : {false, true}) {
    instance one{{.closes_in_rounds = in_rounds}};
    one.reads(month_ms, 7);
    one.reads(7);
    one.ends_round(5'000);
    CAF_CHECK_EQUAL(one.mark(), 7);
    one.reads(month_ms, month_ms + 1);
    one.reads(month_ms + 1);
    one.ends_round();
    CAF_CHECK_EQUAL(one.mark(), month_ms + 1);
  }
}

CAF_TEST(a lone leap closes what is due and makes no later record late) {
  instance one{{.closes_in_rounds = true}};
  one.has_timer(10);
  one.has_timer(2 * month_ms);
  one.reads(month_ms);
  CAF_CHECK_EQUAL(one.ends_round(999), "");
  CAF_CHECK(one.core.report_and_settle(one.seen.now).settled.covers_nothing());
  CAF_CHECK_EQUAL(one.ends_round(1), "10 ");
  CAF_CHECK(one.mark() == 10 && one.request.has_news && one.core.marks().lone_while == start);
  one.has_timer(30);
  one.reads(20);
  CAF_CHECK_EQUAL(one.ends_round(5'000), "");
  CAF_CHECK(one.mark() == 20 && !one.core.marks().leap);
}

CAF_TEST(a fast clock moves it only by rounds and as far as the clock) {
  for (const auto in_rounds : {false, true}) {
    instance one{{.closes_in_rounds = in_rounds}};
    auto clock_ms = [&] { return as_event_time(one.seen.now) - start; };
    one.reads(clock_ms() - 1, clock_ms());
    one.ends_round(1'000);
    one.ends_round();
    const auto before = one.mark();
    const auto fast_ms = clock_ms() + 600'000;
    one.reads(fast_ms);
    CAF_CHECK_EQUAL(one.mark(), before);
    one.ends_round();
    CAF_CHECK(one.mark() == clock_ms() && one.request.is_wanted);
    one.ends_round(700'000);
    CAF_CHECK(one.mark() == fast_ms && !one.request.is_wanted);
  }
}

CAF_TEST(input is live while its latest record enters within a minute of the end of its window) {
  const wall_instant now{start.value()};
  auto record = [](std::int64_t age_ms, wall_instant timestamp) {
    return windowed_record{start - age_ms, start - age_ms + 1'000, timestamp};
  };
  CAF_CHECK(live_input{}.add(record(61'000, now), false, event_epoch, now));
  CAF_CHECK(!live_input{}.add(record(61'001, now), false, event_epoch, now));
  // An old timestamp is that of an import, unless the input was live.
  CAF_CHECK(!live_input{}.add(record(600'000, now - 600'000), false, event_epoch, now));
  CAF_CHECK(live_input{}.add(record(600'000, now - 600'000), true, event_epoch, now));
  CAF_CHECK(!live_input{}.add(record(600'000, now), true, start - month_ms, now));
  live_input with_straggler;
  CAF_CHECK(with_straggler.add(record(0, now), false, event_epoch, now));
  CAF_CHECK(with_straggler.add(record(600'000, now), true, event_epoch, now));
}

CAF_TEST(a broken invariant throws instead of ending the process) {
  state_store stores{1 << 20};
  std::string why;
  try {
    time_tables{stores}.set_watermark(start);
  } catch (const broken_invariant& broken) {
    why = broken.what();
  }
  CAF_CHECK(why.starts_with("the watermark is started before it moves"));
}

CAF_TEST(a time far ahead of the clock moves nothing) {
  instance one;
  one.reads(13 * month_ms, 13 * month_ms);
  one.ends_round(5'000);
  CAF_CHECK_EQUAL(one.mark(), 0);
}
