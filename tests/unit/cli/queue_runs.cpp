// Several workers on several share-partitions, in virtual time.
#define CAF_SUITE queue_runs
#include "caf/test/unit_test.hpp"

#include "cli/consume/job_schedule.hpp"
#include "tests/unit/runtime/share/share_rig.hpp"

#include <deque>
#include <list>

using namespace troupe;
using namespace troupe::command;

namespace {

constexpr std::int64_t tick_ms = 200;
constexpr std::int64_t hour_ms = 3'600'000;
constexpr std::int64_t always = INT64_MAX;

struct planned_job {
  std::int64_t failures = 0; ///< before it succeeds
  std::int64_t duration_ms = tick_ms;
  bool kills_worker = false;

  std::int64_t runs = 0; ///< the highest number that a run has had
  std::int64_t started = 0;
  bool is_done = false;
};

struct job_worker {
  std::string name;
  job_options options;
  timestamp_ms began_at;
  job_schedule schedule{options};
  std::vector<std::pair<std::size_t, offset>> deliveries{}; ///< by id
  std::multimap<std::int64_t, queue_job> running{};         ///< by the time of their end
  std::size_t turn = 0;
  bool is_stopping = false;
  bool is_killed = false;
};

struct queue_world {
  explicit queue_world(std::size_t count) : partitions(count), jobs(count) {
    configure([](auto& config) { config.lock_ms = 1'000 * hour_ms; }); // in place of renewals
  }

  std::int64_t now_ms() const { return partitions.front().now.ms; }
  void configure(const std::function<void(metadata::share_config&)>& change) {
    for (auto& one : partitions)
      change(one.config);
  }
  void add(std::size_t partition, int count, const planned_job& job) {
    partitions[partition].append(count);
    jobs[partition].insert(jobs[partition].end(), static_cast<std::size_t>(count), job);
  }
  planned_job& plan_of(const queue_job& job) {
    return jobs[static_cast<std::size_t>(job.partition.value())][static_cast<std::size_t>(job.at.value())];
  }
  void hire(const job_options& options) {
    workers.push_back({"worker " + std::to_string(++hired), options, partitions.front().now.wall});
  }

  /// As one ShareFetch for all partitions. Returns whether it has acquired a job.
  bool fetch(job_worker& worker, int demand, share::retry_order order) {
    const auto before = worker.deliveries.size();
    ++worker.turn;
    for (std::size_t i = 0; i < partitions.size() && demand > 0; ++i) {
      const auto index = (i + worker.turn) % partitions.size();
      auto& from = partitions[index];
      from.postpones = true;
      from.max_records = demand;
      from.order = order;
      from.runs_in_parallel = worker.options.parallel > 1;
      from.skips_spent_since = worker.schedule.leaves_jobs() ? std::optional{worker.began_at} : std::nullopt;
      CAF_REQUIRE(from.fetch(worker.name) != "waits");
      const auto reply = from.replies.extract(from.last);
      for (const auto& range : reply.mapped().acquired)
        for (auto at = range.first; at <= range.last; ++at) {
          worker.schedule.add(
              {{worker.deliveries.size(), range.deliveries, {}, {}, {}, range.postponed, range.failing_ms},
               "t",
               partition_id{static_cast<std::int32_t>(index)},
               at});
          worker.deliveries.emplace_back(index, at);
          demand = range.deliveries > 1 ? 0 : demand - 1;
        }
    }
    return worker.deliveries.size() > before;
  }

  void start(job_worker& worker, const queue_job& job) {
    auto& plan = plan_of(job);
    CAF_REQUIRE(!plan.is_done && job.attempt <= plan.runs + 1); // only a run counts
    plan.runs = job.attempt;
    ++plan.started;
    if (job.attempt > 1)
      retry_time_ms += plan.duration_ms;
    else
      first_time_ms += plan.duration_ms;
    worker.is_killed |= plan.kills_worker;
    worker.running.emplace(now_ms() + plan.duration_ms, job);
  }

  /// Returns the worker's demand, and the order in which it wants the jobs.
  std::pair<int, client::retry_order> advance(job_worker& worker) {
    const auto effects = worker.schedule.advance(now_ms());
    for (const auto& [id, type, cause] : effects.verdicts) {
      const auto [index, at] = worker.deliveries[id];
      const share::acknowledge_type verdict{static_cast<std::int8_t>(type)};
      CAF_REQUIRE(partitions[index].acknowledge(at.value(), at.value(), verdict, worker.name) == errc::none);
    }
    for (const auto& job : effects.starts)
      start(worker, job);
    return {effects.demand, effects.order};
  }

  void work(job_worker& worker) {
    worker.schedule.set_rules(partitions.front().config);
    if (worker.is_stopping)
      worker.schedule.enter(job_schedule::phase::stopping);
    while (!worker.running.empty() && worker.running.begin()->first <= now_ms()) {
      const auto job = worker.running.extract(worker.running.begin()).mapped();
      auto& plan = plan_of(job);
      plan.is_done = job.attempt > plan.failures;
      worker.schedule.ended(job.record.id,
                            plan.is_done ? job_schedule::outcome::succeeded : job_schedule::outcome::failed, "failed",
                            now_ms());
    }
    const auto [demand, order] = advance(worker);
    if (demand == 0 || worker.is_stopping || worker.is_killed)
      return;
    if (order == client::retry_order::retries_first)
      fetch(worker, demand, share::retry_order::retries_first);
    else if (!fetch(worker, demand, share::retry_order::new_only))
      fetch(worker, demand, share::retry_order::new_first);
    advance(worker);
  }

  /// As a worker with --until-end decides it.
  bool is_at_end(const job_worker& worker) {
    return std::ranges::all_of(partitions, [&](share::share_rig& one) {
      const auto state = one.stored_state();
      const auto spent = share::spent_records_of(state).value_or(share::spent_records{});
      return state.start == one.log.high_watermark
             || (spent.below >= one.log.high_watermark && spent.failed_at >= worker.began_at);
    });
  }

  void tick() {
    for (auto at = workers.begin(); at != workers.end();) {
      auto& worker = *at;
      worker.is_stopping |= worker.options.must_end && is_at_end(worker);
      work(worker);
      const auto has_ended = worker.is_killed || (worker.is_stopping && worker.running.empty());
      if (has_ended)
        for (auto& one : partitions)
          one.ask({.member = worker.name, .closes = true, .undoes_deliveries = !worker.is_killed});
      at = has_ended ? workers.erase(at) : std::next(at);
    }
    pass(tick_ms);
  }

  void pass(std::int64_t span_ms) {
    for (auto& one : partitions)
      one.run(span_ms);
  }

  /// Returns how long that has taken.
  std::int64_t run_until(const std::function<bool()>& is_over) {
    const auto began_ms = now_ms();
    while (!is_over()) {
      CAF_REQUIRE_LESS(now_ms() - began_ms, hour_ms);
      tick();
    }
    return now_ms() - began_ms;
  }
  void run_for(std::int64_t span_ms) {
    run_until([end_ms = now_ms() + span_ms, this] { return now_ms() >= end_ms; });
  }
  std::int64_t await_workers() {
    return run_until([this] { return workers.empty(); });
  }
  void stop_workers() {
    for (auto& worker : workers)
      worker.is_stopping = true;
    await_workers();
  }

  bool is_drained() {
    return std::ranges::all_of(partitions,
                               [](auto& one) { return one.stored_state().start == one.log.high_watermark; });
  }
  std::int64_t failed() {
    std::int64_t sum = 0;
    for (auto& one : partitions)
      sum += share::failures_of(one.stored_state()).failed;
    return sum;
  }
  std::int64_t count(const std::function<bool(const planned_job&)>& matches) const {
    std::int64_t sum = 0;
    for (const auto& all : jobs)
      sum += std::ranges::count_if(all, matches);
    return sum;
  }

  std::deque<share::share_rig> partitions;
  std::vector<std::vector<planned_job>> jobs; ///< by partition and offset
  std::list<job_worker> workers;
  int hired = 0;
  std::int64_t first_time_ms = 0; ///< that the workers have spent on first runs
  std::int64_t retry_time_ms = 0;
};

/// One of the things that happen to a queue without being a job's fault.
void disturb(queue_world& world, random_source& random, const job_options& options) {
  const auto index = random.below(world.partitions.size());
  auto& partition = world.partitions[index];
  switch (random.below(6)) {
  case 0: // a backlog
    world.add(index, 60, {.duration_ms = 1'000});
    break;
  case 1: // hours without a worker, and a new leader
    world.stop_workers();
    world.pass(static_cast<std::int64_t>(1 + random.below(12)) * hour_ms);
    partition.fail_over();
    break;
  case 2: // the older records are in an object store that hangs or fails
    partition.local_start = partition.log.high_watermark;
    partition.store_error = random.one_in(2) ? errc::io_error : errc::none;
    break;
  case 3:
    partition.local_start = offset{0};
    break;
  default:
    for (int i = 0; i < 5; ++i) {
      const auto failures = random.one_in(6) ? always : static_cast<std::int64_t>(random.below(7));
      world.add(index, 1,
                {.failures = failures, .duration_ms = tick_ms * static_cast<std::int64_t>(1 + random.below(9))});
    }
  }
  if (world.workers.size() < 1 + random.below(3))
    world.hire(options);
  world.run_for(static_cast<std::int64_t>(random.below(8'000)));
}

} // namespace

CAF_TEST(in a random run the fate of each job follows from its own failures and the settings) {
  struct settings {
    std::int64_t retry_for_ms;
    std::int64_t max_attempts;
    std::int64_t runs_max;
  };
  // The first three pauses take at least 5.67 s, and the first four 12.15 s.
  const std::array all{settings{12'000, 0, 5}, settings{5'000, 0, 4}, settings{0, 0, 5}, settings{12'000, 3, 3}};
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_source random{seed};
    const auto chosen = all[seed % all.size()];
    const job_options options{.parallel = 1 + static_cast<int>(random.below(6)), .retry_for_ms = chosen.retry_for_ms};
    queue_world world{1 + random.below(4)};
    world.configure([&](auto& config) {
      config.has_own_limit = chosen.max_attempts > 0;
      config.delivery_limit = config.has_own_limit ? chosen.max_attempts : 5;
    });
    for (int step = 0; step < 20; ++step)
      disturb(world, random, options);
    for (auto& one : world.partitions)
      one.local_start = offset{0};
    world.hire(options);
    world.run_until([&] { return world.is_drained(); });

    auto must_fail = [&](const planned_job& job) { return job.failures >= chosen.runs_max; };
    auto has_wrong_fate = [&](const planned_job& job) {
      return must_fail(job) ? job.is_done || job.runs != chosen.runs_max : !job.is_done || job.runs != job.failures + 1;
    };
    CAF_CHECK_EQUAL(world.count(has_wrong_fate), 0);
    CAF_CHECK_EQUAL(world.failed(), world.count(must_fail));
  }
}

CAF_TEST(slow bad jobs in one partition get a tenth of a worker that has a backlog in the others) {
  for (const auto parallel : {1, 8}) {
    queue_world world{4};
    world.add(0, 8, {.failures = always, .duration_ms = 5'000});
    world.hire({.parallel = parallel});
    world.run_until([&] { return world.count([](auto& job) { return job.runs == 0; }) == 0; });
    for (std::size_t index = 1; index < 4; ++index)
      world.add(index, 150 * parallel, {.duration_ms = 1'000});
    world.first_time_ms = 0;
    world.run_until([&] { return world.first_time_ms == 450'000 * parallel; });
    const auto percent = 100 * world.retry_time_ms / (world.retry_time_ms + world.first_time_ms);
    CAF_CHECK_LESS_OR_EQUAL(percent, 11);
    CAF_CHECK_GREATER_OR_EQUAL(percent, 7);
  }
}

CAF_TEST(retries get the whole worker while no new job is queued and owe nothing for that) {
  queue_world world{2};
  world.add(0, 40, {.failures = always, .duration_ms = 4'000});
  world.hire({.parallel = 2});
  world.run_for(600'000);
  CAF_CHECK_GREATER(world.retry_time_ms + world.first_time_ms, 2 * 590'000);
  world.add(1, 1'000, {.duration_ms = 1'000});
  world.retry_time_ms = 0;
  world.run_for(120'000);
  CAF_CHECK(world.retry_time_ms > 0 && world.retry_time_ms <= 24'000);
}

CAF_TEST(an unreadable retry holds up neither new jobs nor other retries) {
  for (const auto error : {errc::none, errc::io_error}) {
    queue_world world{1};
    world.add(0, 200, {.failures = 1});
    world.hire({.parallel = 200});
    world.run_for(2 * tick_ms);
    world.partitions[0].local_start = offset{200};
    world.partitions[0].store_error = error;
    world.run_for(5'000);
    world.add(0, 20, {.failures = 2});
    auto done = [&] { return world.count([](auto& job) { return job.is_done; }); };
    CAF_CHECK_LESS(world.run_until([&] { return done() == 20; }), hour_ms / 30);
    world.partitions[0].local_start = offset{0};
    world.run_until([&] { return done() == 220; });
  }
}

CAF_TEST(workers that must end do so together and give each bad job five runs) {
  for (const auto count : {1, 3, 8}) {
    queue_world world{3};
    for (std::size_t i = 0; i < 60; ++i)
      world.add(i % 3, 1, {.failures = i % 5 == 0 ? always : 0});
    for (std::int64_t runs = 5; runs < 8; ++runs) { // each later command runs them once more
      for (int i = 0; i < count; ++i)
        world.hire({.parallel = 4, .must_end = true});
      CAF_CHECK_LESS(world.await_workers(), 22'000);
      CAF_CHECK_EQUAL(world.count([&](auto& job) { return !job.is_done && job.started == runs && job.runs == runs; }),
                      12);
      world.pass(hour_ms);
    }
    CAF_CHECK_EQUAL(world.failed(), 0);
  }
}

CAF_TEST(a job that is left gets no further run or delivery while a slow job ends) {
  queue_world world{1};
  world.add(0, 1, {.failures = always});
  world.add(0, 1, {.duration_ms = 600'000});
  world.hire({.parallel = 2, .must_end = true});
  world.await_workers();
  world.hire({.must_end = true});
  world.await_workers();
  CAF_CHECK(world.jobs[0][0].started == 6 && world.jobs[0][0].runs == 6);
}

CAF_TEST(a job that kills its worker takes no other with it even in their last run) {
  for (const auto limit : {1, 2, 3})
    for (const auto parallel : {1, 8}) {
      queue_world world{2};
      world.configure([&](auto& config) {
        config.has_own_limit = true;
        config.delivery_limit = limit;
      });
      for (std::size_t index = 0; index < 2; ++index)
        world.add(index, 3, {.failures = limit - 1, .duration_ms = 5'000});
      world.hire({.parallel = parallel});
      world.run_until([&] { return world.count([&](auto& job) { return job.runs == limit; }) > 0; });
      world.add(0, 1, {.kills_worker = true});
      world.run_until([&] {
        if (world.workers.empty())
          world.hire({.parallel = parallel});
        return world.is_drained();
      });
      CAF_CHECK_EQUAL(world.count([](auto& job) { return job.is_done; }), 6);
      CAF_CHECK_EQUAL(world.failed(), 1);
      CAF_CHECK_EQUAL(world.jobs[0][3].started, parallel == 1 ? limit : std::max(limit, 2));
    }
}
