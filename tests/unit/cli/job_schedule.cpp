#define CAF_SUITE job_schedule
#include "caf/test/unit_test.hpp"

#include "cli/consume/job_schedule.hpp"
#include "tests/unit/runtime/share/share_rig.hpp"

using namespace troupe;
using namespace troupe::command;

namespace {

constexpr std::int64_t minute_ms = 60'000;
constexpr std::int64_t step_ms = 250;

/// A worker and a share-partition in virtual time. Every run and every fetch takes one step.
struct simulated_queue : share::share_rig {
  /// `can_postpone` is false for Kafka.
  simulated_queue(int count, const job_options& given, bool can_postpone) : options(given) {
    postpones = can_postpone;
    config.lock_ms = 1'000 * minute_ms; // in place of renewals
    append(count);
  }

  void take_jobs(int demand) {
    if (max_records = demand; demand > 0 && !fetch().empty())
      for (const auto& range : replies[last].acquired)
        for (auto at = range.first; at <= range.last; ++at) {
          schedule.add({{delivered.size(), range.deliveries, {}, {}, {}, range.postponed, range.failing_ms},
                        "t",
                        partition_id{0},
                        at});
          delivered.push_back(at.value());
        }
  }

  void restart_worker(bool is_killed) {
    ask({.member = "a", .closes = true, .undoes_deliveries = !is_killed});
    schedule = job_schedule{options};
    if (may_describe)
      schedule.set_rules(config);
  }

  bool is_at_end() {
    const auto state = stored_state();
    const auto lag = (log.high_watermark - state.start) - state.finished;
    return lag == 0 || schedule.has_left_the_rest("t", partition_id{0}, state.start, log.high_watermark, lag);
  }

  /// Runs a new worker as with --until-end, and returns how long that takes.
  std::int64_t drain(const std::function<bool(std::int64_t job)>& succeeds) {
    const auto start_ms = now.ms;
    for (restart_worker(false);; run(step_ms)) {
      CAF_REQUIRE_LESS(now.ms - start_ms, 60 * minute_ms);
      auto effects = schedule.advance(now.ms);
      for (const auto& [delivery, type, error] : effects.verdicts)
        CAF_REQUIRE(acknowledge(delivered[delivery], delivered[delivery],
                                share::acknowledge_type{static_cast<std::int8_t>(type)})
                    == errc::none);
      if (is_at_end())
        return now.ms - start_ms;
      for (const auto& job : effects.starts) {
        const auto is_done = succeeds(job.at.value());
        CAF_REQUIRE(++runs[job.at.value()] == job.attempt || killer >= 0);
        done_ms[job.at.value()] = is_done ? now.ms : 0;
        schedule.ended(job.record.id, is_done ? job_schedule::outcome::succeeded : job_schedule::outcome::failed,
                       "failed", now.ms);
      }
      take_jobs(effects.demand);
      if (std::ranges::count(effects.starts, offset{killer}, &queue_job::at) > 0)
        restart_worker(true);
    }
  }

  std::int64_t failed() { return share::failures_of(stored_state()).failed; }

  job_options options;
  job_schedule schedule{options};
  bool may_describe = true;
  std::int64_t killer = -1;
  std::vector<std::int64_t> delivered; ///< by delivery id
  std::map<std::int64_t, std::int64_t> runs, done_ms;
};

bool never(std::int64_t) { return false; }

} // namespace

CAF_TEST(ten minutes of an outage of all or some jobs fail none) {
  for (const auto can_postpone : {true, false})
    for (const auto& [count, parallel, every] : {std::tuple{1, 1, 1}, {30, 1, 5}, {100, 8, 1}}) {
      simulated_queue queue{count, {.parallel = parallel}, can_postpone};
      const auto took_ms =
          queue.drain([&, every = every](auto job) { return job % every != 0 || queue.now.ms > 10 * minute_ms; });
      CAF_CHECK(queue.failed() == 0 && took_ms < 11 * minute_ms + 5'000);
    }
}

CAF_TEST(a job that keeps failing ends as the settings say whatever the others do) {
  struct row {
    job_options options;
    std::int64_t max_attempts;
    std::string dead_letter_topic;
    std::int64_t runs;
    std::int64_t seconds;
    std::int64_t failed;
  };
  for (const auto& one : std::vector<row>{{{}, 1, "", 1, 0, 1},
                                          {{.must_end = true}, 2, "", 2, 1, 1},
                                          {{.retry_for_ms = 0}, 0, "", 5, 15, 1},
                                          {{.must_end = true}, 0, "dead", 5, 15, 1},
                                          {{.must_end = true}, 0, "", 5, 15, 0},
                                          {{}, 0, "dead", 43, 2'020, 1}})
    for (const auto can_postpone : {true, false})
      for (const auto count : {1, 3}) {
        simulated_queue queue{count, one.options, can_postpone};
        queue.config.has_own_limit = one.max_attempts > 0;
        queue.config.delivery_limit = one.max_attempts > 0 ? one.max_attempts : 5;
        queue.config.dead_letter_topic = one.dead_letter_topic;
        const auto took_ms = queue.drain([](auto job) { return job > 0; });
        CAF_CHECK_LESS(std::abs(took_ms - 1'000 * one.seconds), one.runs > 5 ? 31'000 : 4'000);
        CAF_CHECK(queue.failed() == one.failed && queue.runs[0] == one.runs);
      }
}

CAF_TEST(a worker that cannot read the configs still keeps to the limit of the group) {
  for (const auto retry_for_ms : {std::int64_t{0}, minute_ms})
    for (const auto limit : {2, 6}) {
      simulated_queue queue{1, {.retry_for_ms = retry_for_ms}, true};
      queue.may_describe = false;
      queue.config.has_own_limit = true;
      queue.config.delivery_limit = limit;
      queue.drain(never);
      CAF_CHECK_EQUAL(queue.runs[0], limit);
    }
}

CAF_TEST(a job is retried for at least its time whatever backoff the worker assumes) {
  for (const auto backoff_max_ms : {0, 10}) {
    simulated_queue queue{1, {.retry_for_ms = backoff_max_ms == 0 ? 100 : minute_ms}, true};
    queue.may_describe = backoff_max_ms == 0;
    queue.config.backoff_max_ms = backoff_max_ms;
    CAF_CHECK_GREATER_OR_EQUAL(queue.drain(never), queue.options.retry_for_ms);
    CAF_CHECK_EQUAL(queue.failed(), 1);
  }
}

CAF_TEST(a lower backoff frees a job that waits in its worker) {
  job_schedule schedule{{}};
  schedule.set_rules({.backoff_ms = 60 * minute_ms});
  schedule.add({{.id = 1, .delivery_count = 1, .batch = {}, .record = {}}, "t", partition_id{0}, offset{0}});
  schedule.advance(0);
  schedule.ended(1, job_schedule::outcome::failed, "failed", 0);
  CAF_CHECK(schedule.advance(5'000).starts.empty());
  schedule.set_rules({.backoff_ms = 1'000});
  CAF_CHECK_EQUAL(schedule.advance(5'000).starts.size(), 1U);
}

CAF_TEST(each later command gives a job that was left one more run) {
  simulated_queue queue{2, {.must_end = true}, true};
  queue.drain(never);
  CAF_CHECK_EQUAL(queue.schedule.summary(),
                  "jobs: 0 succeeded, 0 failed (0 discarded), 2 returned to the queue; 10 failed runs");
  for (int command = 1; command <= 9; ++command) {
    queue.run(5 * minute_ms);
    queue.fail_over();
    CAF_CHECK(queue.drain(never) < 2'000 && queue.runs[0] == 5 + command && queue.failed() == 0);
  }
}

CAF_TEST(a command that has left a job ends although new jobs keep coming) {
  job_schedule schedule{{.parallel = 3, .must_end = true}};
  auto has_ended = [&] { return schedule.has_left_the_rest("t", partition_id{0}, offset{0}, offset{2}, 100); };
  for (std::uint64_t id = 0; id < 3; ++id)
    schedule.add({{.id = id, .delivery_count = 1, .batch = {}, .record = {}, .postponed = 4},
                  "t",
                  partition_id{0},
                  offset{static_cast<std::int64_t>(id)}});
  schedule.advance(0);
  schedule.ended(0, job_schedule::outcome::failed, "failed", 1);
  CAF_CHECK(!has_ended());
  schedule.ended(1, job_schedule::outcome::succeeded, "", 1);
  CAF_CHECK(has_ended());
}

CAF_TEST(a job that a command has left does not run again if the broker delivers it again) {
  job_schedule schedule{{.must_end = true}};
  schedule.set_rules({});
  auto deliver = [&](std::uint64_t id) {
    schedule.add(
        {{.id = id, .delivery_count = 1, .batch = {}, .record = {}, .postponed = 4}, "t", partition_id{0}, offset{0}});
    return schedule.advance(0);
  };
  CAF_REQUIRE_EQUAL(deliver(0).starts.size(), 1U);
  schedule.ended(0, job_schedule::outcome::failed, "failed", 0);
  schedule.advance(0);
  const auto again = deliver(1);
  CAF_CHECK(again.starts.empty() && schedule.is_idle());
  CAF_CHECK(again.verdicts.size() == 1 && again.verdicts[0].type == client::acknowledge_type::postpone);
}

CAF_TEST(a job that a command has left uses up no attempt without a run) {
  for (const auto reports_spent : {true, false}) {
    // The other jobs keep the command going until the first has had all its attempts.
    simulated_queue queue{400, {.must_end = true}, true};
    queue.may_describe = false;
    queue.config.stores_spent_and_lost = reports_spent;
    queue.config.has_own_limit = true;
    queue.config.delivery_limit = 8;
    queue.config.backoff_ms = queue.config.backoff_max_ms = 1;
    queue.drain([&](auto job) { return job > 0 || queue.runs[0] == 6; }); // in its seventh run
    CAF_CHECK_EQUAL(queue.runs[0], 7);
    CAF_CHECK_EQUAL(queue.failed(), 0);
  }
}

CAF_TEST(a worker that cannot read the configs ends on a broker that does not report spent records) {
  simulated_queue queue{200, {.must_end = true}, true};
  queue.may_describe = false;
  queue.config.stores_spent_and_lost = false;
  queue.drain(never);
  CAF_CHECK_EQUAL(queue.schedule.returned(), 200U);
  CAF_CHECK_EQUAL(queue.failed(), 0);
}

CAF_TEST(bad jobs delay a good one by about their own run time) {
  simulated_queue queue{3'001, {.parallel = 64, .retry_for_ms = 1'000}, true};
  queue.drain([](auto job) { return job == 3'000; });
  CAF_CHECK_LESS(queue.done_ms.at(3'000), 3'000 / 64 * 2 * step_ms * 12 / 10);
}

CAF_TEST(a job that kills its worker fails alone) {
  for (const auto limit : {0, 2, 3})
    for (const auto killer : {0, 2, 3}) {
      simulated_queue queue{8, {.parallel = 4}, true};
      queue.killer = killer;
      queue.config.has_own_limit = limit > 0;
      queue.config.delivery_limit = limit > 0 ? limit : 5;
      queue.drain([](auto) { return true; });
      CAF_CHECK(queue.failed() == 1 && queue.runs[killer] == queue.config.delivery_limit);
    }
}

CAF_TEST(a failure while the worker stops does not count) {
  job_schedule schedule{{.retry_for_ms = 0}};
  schedule.add({{.id = 1, .delivery_count = 5, .batch = {}, .record = {}}, "t", partition_id{0}, offset{0}});
  schedule.advance(0);
  schedule.enter(job_schedule::phase::stopping);
  schedule.ended(1, job_schedule::outcome::failed, "was killed", 1);
  CAF_CHECK(schedule.advance(1).verdicts.empty() && schedule.is_idle());
}

CAF_TEST(the rate limits the starts) {
  simulated_queue queue{21, {.parallel = 8, .rate_per_s = 0.5}, true};
  CAF_CHECK_EQUAL(queue.drain([](auto) { return true; }) / 10'000, 4);
}

CAF_TEST(a job whose lock is lost is stopped before it runs again) {
  job_schedule schedule{{.parallel = 2}};
  const auto is_lost = std::make_shared<std::atomic<bool>>(false);
  schedule.add({{1, 1, {}, {}, is_lost}, "t", partition_id{0}, offset{0}});
  CAF_CHECK_EQUAL(schedule.advance(0).demand, 1);
  *is_lost = true;
  schedule.add({{2, 2, {}, {}}, "t", partition_id{0}, offset{0}});
  auto effects = schedule.advance(1);
  CAF_CHECK(effects.stops.at(0) == 1 && effects.starts.empty() && effects.demand == 0);
  schedule.ended(1, job_schedule::outcome::failed, "was killed", 2);
  effects = schedule.advance(2);
  CAF_CHECK(effects.starts.at(0).record.id == 2 && effects.verdicts.empty());
}
