#define CAF_SUITE job_schedule
#include "caf/test/unit_test.hpp"

#include "cli/consume/job_schedule.hpp"

#include <set>

using namespace troupe;
using namespace troupe::command;

namespace {

constexpr std::int64_t minute_ms = 60'000;

/// A queue and a worker in virtual time. Every run and every fetch takes one step.
struct simulated_queue {
  explicit simulated_queue(int count, const job_options& options = {}, const std::string& dead_letter_topic = "")
      : schedule(options), unfinished(count) {
    schedule.set_rules({.is_known = true, .dead_letter_topic = dead_letter_topic});
    for (int job = 0; job < count; ++job)
      available.insert(job);
  }

  void drain(const std::function<bool(int job)>& succeeds, std::int64_t step_ms = 500) {
    for (job_effects effects; unfinished > 0 && now_ms < 60 * minute_ms; now_ms += step_ms) {
      for (const auto& run : effects.starts)
        schedule.ended(run.id,
                       succeeds(locked[run.id]) ? job_schedule::outcome::succeeded : job_schedule::outcome::failed,
                       "failed", now_ms);
      for (; effects.demand > 0 && !available.empty(); --effects.demand) {
        const auto job = locked.emplace_back(available.extract(available.begin()).value());
        schedule.add({locked.size() - 1, std::to_string(job), ++deliveries[job]});
      }
      effects = schedule.advance(now_ms);
      for (const auto& [id, type] : effects.verdicts)
        if (type == client::acknowledge_type::release && deliveries[locked[id]] < 5) {
          available.insert(locked[id]);
        } else {
          (type == client::acknowledge_type::accept ? accepted_ms : failed_ms)[locked[id]] = now_ms;
          --unfinished;
        }
    }
    CAF_CHECK_EQUAL(unfinished, 0);
  }

  job_schedule schedule;
  int unfinished;
  std::set<int> available;
  std::vector<int> locked; ///< by delivery id
  std::map<int, std::int16_t> deliveries;
  std::map<int, std::int64_t> accepted_ms, failed_ms;
  std::int64_t now_ms = 0;
};

} // namespace

CAF_TEST(an outage of ten minutes fails no job) {
  for (const auto count : {1, 3, 100, 1'500})
    for (const auto parallel : {1, 8})
      for (const auto start_ms : {0, 3'000}) {
        simulated_queue queue{count, {.parallel = parallel}, count == 100 ? "dead" : ""};
        queue.drain([&](int) { return queue.now_ms < start_ms || queue.now_ms > start_ms + 10 * minute_ms; });
        CAF_CHECK_EQUAL(queue.failed_ms.size(), 0u);
      }
}

CAF_TEST(a job that does not need the failing service condemns no other) {
  simulated_queue queue{30};
  queue.drain([&](int job) { return job == 29 || queue.now_ms > 10 * minute_ms; });
  CAF_CHECK_EQUAL(queue.failed_ms.size(), 0u);
}

CAF_TEST(a poison job fails soon once others have succeeded) {
  simulated_queue queue{50};
  queue.drain([](int job) { return job % 10 != 0; }, 10);
  CAF_CHECK_LESS(queue.now_ms, 15'000);
  CAF_CHECK_EQUAL(queue.schedule.summary(),
                  "jobs: 45 succeeded, 5 failed (5 discarded), 0 returned to the queue; 30 failed runs");
}

CAF_TEST(a lone poison job fails at the stated time) {
  for (const auto& [retry_for_ms, topic, minutes] :
       {std::tuple{30 * minute_ms, "", 30}, {30 * minute_ms, "dead", 0}, {0, "", 0}}) {
    simulated_queue queue{1, {.retry_for_ms = retry_for_ms}, topic};
    queue.drain([](int) { return false; });
    CAF_CHECK_EQUAL(queue.failed_ms.at(0) / minute_ms, minutes);
  }
}

CAF_TEST(good jobs pass a run of bad ones) {
  simulated_queue queue{100};
  queue.drain([](int job) { return job >= 40; }, 100);
  CAF_CHECK_LESS(queue.accepted_ms.at(99), 2 * minute_ms);
  CAF_CHECK_LESS(queue.now_ms, 32 * minute_ms);
}

CAF_TEST(the rate limits the starts) {
  simulated_queue queue{21, {.parallel = 8, .rate_per_s = 2}};
  queue.drain([](int) { return true; }, 10);
  CAF_CHECK_EQUAL(queue.now_ms / 500, 20);
}

CAF_TEST(a job whose lock is lost is stopped before it runs again) {
  job_schedule schedule{{.parallel = 2}};
  const auto is_lost = std::make_shared<std::atomic<bool>>(false);
  schedule.add({1, "job", 1, is_lost});
  CAF_CHECK_EQUAL(schedule.advance(0).demand, 1);
  *is_lost = true;
  schedule.add({2, "job", 2});
  auto effects = schedule.advance(1);
  CAF_CHECK(effects.stops.at(0) == 1 && effects.starts.empty() && effects.demand == 0);
  schedule.ended(1, job_schedule::outcome::failed, "was killed", 2);
  effects = schedule.advance(2);
  CAF_CHECK(effects.starts.at(0).id == 2 && effects.verdicts.empty());
}
