#include "actors/scheduler/loop_jobs.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

namespace troupe {

namespace {

/// Then the thread's other actors get their turn.
constexpr std::size_t messages_per_turn = 256;
constexpr std::size_t scheduler_actors_per_round = 16;
/// Waking a worker costs as much as several jobs, and so does each thread that the worker then wakes.
constexpr std::size_t jobs_per_worker = 64;
/// Enough for a connection, its partitions and the connection again.
constexpr int rounds_per_poll = 4;

using job_list = std::vector<std::function<void()>>;

class worker_round final : public caf::ref_counted, public caf::resumable {
public:
  explicit worker_round(job_list jobs) : jobs_(std::move(jobs)) {}

  resume_result resume(caf::execution_unit*, std::size_t) override {
    const wakeup_batch together;
    for (auto& job : jobs_)
      job();
    return done;
  }
  void intrusive_ptr_add_ref_impl() override { ref(); }
  void intrusive_ptr_release_impl() override { deref(); }

private:
  job_list jobs_;
};

struct round_state {
  net::event_loop* loop = nullptr;
  std::weak_ptr<net::event_loop> lease;
  bool is_open = false; ///< end_round() is going to be called
  bool is_posted = false;
  std::size_t scheduler_actors = 0;
  job_list local;
  job_list running;
  job_list wakeups;
  job_list for_worker;
  caf::actor_system* system = nullptr; ///< of those jobs
  std::vector<std::pair<loop_ptr, job_list>> remote;
};

thread_local round_state this_round;

void run_rounds();

/// False on a thread that has no rounds.
bool join_round() {
  auto& round = this_round;
  if (round.loop && !round.is_open && !std::exchange(round.is_posted, true))
    round.loop->post([] {
      this_round.is_posted = false;
      run_rounds();
    });
  return round.loop || round.is_open;
}

void post_jobs(net::event_loop& loop, job_list jobs) {
  loop.post([jobs = std::move(jobs)]() mutable {
    std::ranges::move(jobs, std::back_inserter(this_round.local));
    run_rounds();
  });
}

void call_worker() {
  if (auto& round = this_round; !round.for_worker.empty())
    round.system->scheduler().enqueue(caf::make_counted<worker_round>(std::exchange(round.for_worker, {})).release());
}

void end_round() {
  auto& round = this_round;
  round.is_open = false;
  round.scheduler_actors = 0;
  for (auto& [loop, jobs] : round.remote)
    post_jobs(*loop, std::move(jobs));
  round.remote.clear();
  call_worker();
  for (auto& wake : std::exchange(round.wakeups, {}))
    wake();
}

void run_rounds() {
  auto& round = this_round;
  for (int i = 0; i < rounds_per_poll; ++i) {
    round.is_open = true;
    round.running.swap(round.local);
    for (auto& job : round.running)
      job();
    round.running.clear();
    end_round();
    if (round.local.empty())
      return;
  }
  join_round();
}

} // namespace

void run_loop(net::event_loop& loop, std::weak_ptr<net::event_loop> lease) {
  this_round.loop = &loop;
  this_round.lease = std::move(lease);
  loop.run();
  this_round = {};
}

const std::weak_ptr<net::event_loop>& current_loop() { return this_round.lease; }

void run_on(loop_ptr loop, std::function<void()> job) {
  auto& round = this_round;
  if (!join_round()) {
    post_jobs(*loop, {std::move(job)});
  } else if (loop.get() == round.loop) {
    round.local.push_back(std::move(job));
  } else {
    auto known = std::ranges::find_if(round.remote, [&](const auto& one) { return one.first == loop; });
    auto& target = known != round.remote.end() ? *known : round.remote.emplace_back(std::move(loop), job_list{});
    target.second.push_back(std::move(job));
  }
}

void after_round(std::function<void()> wake) {
  if (join_round())
    this_round.wakeups.push_back(std::move(wake));
  else
    wake();
}

bool round_has_room() { return !join_round() || ++this_round.scheduler_actors <= scheduler_actors_per_round; }

void run_on_worker(caf::actor_system& system, std::function<void()> job) {
  auto& round = this_round;
  if (round.system != &system || round.for_worker.size() == jobs_per_worker)
    call_worker();
  round.system = &system;
  round.for_worker.push_back(std::move(job));
}

// CAF took a reference when it woke the actor.
bool resume_for_a_turn(caf::scheduled_actor& actor) {
  if (actor.resume(actor.home_system().dummy_execution_unit(), messages_per_turn) == caf::resumable::resume_later)
    return true;
  actor.intrusive_ptr_release_impl();
  return false;
}

wakeup_batch::wakeup_batch() : is_outermost_(!std::exchange(this_round.is_open, true)) {}

wakeup_batch::~wakeup_batch() {
  if (is_outermost_)
    end_round();
}

} // namespace troupe
