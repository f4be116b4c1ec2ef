#include "actors/scheduler/standby_sharing.hpp"

#include "actors/scheduler/worker_count.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

namespace troupe {

namespace {

constinit thread_local const caf::resumable* job_of_thread = nullptr;

class stop_worker_job final : public caf::resumable {
public:
  resume_result resume(caf::execution_unit*, std::size_t) override { return shutdown_execution_unit; }
  void intrusive_ptr_add_ref_impl() override {}
  void intrusive_ptr_release_impl() override {}
};

} // namespace

standby_sharing::coordinator_data::coordinator_data(caf::scheduler::abstract_coordinator* self) : self_(self) {
  auto threads = caf::get_or(self->system().config(), "scheduler.max-threads", std::size_t{1});
  initial_workers_ = threads > standby_threads ? threads - standby_threads : 1;
  resize(0);
}

// No wake-up is lost: a sender sets has_jobs and then reads working_, a worker lowers working_ and then reads has_jobs,
// and both are sequentially consistent.
bool standby_sharing::coordinator_data::needs_worker() const {
  return working_ < working_max_
         && std::any_of(queues_.begin(), queues_.begin() + queues_used_, [](auto& one) { return one.has_jobs.load(); });
}

/// Who works looks into the queue when he is done: only for him who may work besides is somebody woken. It is who
/// worked last: his processor's caches know the data, and his part of the heap has the memory. He is called once the
/// lock is free: he would run into it, and sleep again.
void standby_sharing::coordinator_data::call_one() {
  if (working_ >= working_max_)
    return;
  std::unique_lock guard{idle_lock_};
  if (idle_.empty() || !needs_worker())
    return;
  auto* who = idle_.back();
  idle_.pop_back();
  ++working_;
  guard.unlock();
  who->notify_one();
}

void standby_sharing::coordinator_data::enqueue(caf::resumable* job) {
  thread_local std::size_t next_queue = 0;
  auto& queue = queues_[next_queue++ % queues_used_];
  {
    const std::lock_guard guard{queue.lock};
    queue.jobs.push_back(job);
    queue.has_jobs = true;
  }
  call_one();
}

caf::resumable* standby_sharing::coordinator_data::try_take(worker_data& worker) {
  for (std::size_t used = queues_used_, tried = 0; tried < used; ++tried) {
    auto& queue = queues_[worker.next_queue++ % used];
    if (!queue.has_jobs)
      continue;
    const std::lock_guard guard{queue.lock};
    if (queue.jobs.empty())
      continue;
    auto* job = queue.jobs.front();
    queue.jobs.pop_front();
    queue.has_jobs = !queue.jobs.empty();
    return job;
  }
  return nullptr;
}

void standby_sharing::coordinator_data::sleep(worker_data& worker) {
  std::unique_lock guard{idle_lock_};
  if (std::exchange(worker.works, true))
    --working_;
  if (needs_worker()) {
    ++working_;
    return;
  }
  idle_.push_back(&worker.call);
  worker.call.wait(guard, [&] { return std::ranges::find(idle_, &worker.call) == idle_.end(); });
}

caf::resumable* standby_sharing::coordinator_data::dequeue(worker_data& worker) {
  job_of_thread = nullptr;
  for (;; sleep(worker))
    if (auto* job = worker.works && working_ <= working_max_ ? try_take(worker) : nullptr) {
      job_of_thread = job;
      return job;
    }
}

void standby_sharing::coordinator_data::rest() {
  --working_;
  call_one();
}

void standby_sharing::coordinator_data::go_on() { ++working_; }

bool standby_sharing::coordinator_data::resize(std::size_t workers) {
  const std::lock_guard guard{resize_lock_};
  if (workers == 0)
    workers = initial_workers_;
  try {
    while (initial_workers_ + added_.size() < workers) {
      auto worker = std::make_shared<standby_coordinator::worker_type>(self_->num_workers() + added_.size(),
                                                                       static_cast<standby_coordinator*>(self_),
                                                                       worker_data{self_}, self_->max_throughput());
      worker->start();
      added_.push_back(std::move(worker));
    }
  } catch (const std::system_error&) {
    return false;
  }
  queues_used_ = std::clamp(workers, queues_used_.load(), queues_.size());
  for (auto before = working_max_.exchange(workers); before < workers; ++before)
    call_one();
  return true;
}

// CAF stops only the workers that it has started, though some of the added ones may have taken its stop job too.
void standby_sharing::coordinator_data::stop_added_workers() {
  static stop_worker_job stop;
  for (std::size_t i = 0; i < added_.size(); ++i)
    enqueue(&stop);
  for (const auto& worker : added_)
    worker->get_thread().join();
  added_.clear();
}

std::deque<caf::resumable*> standby_sharing::coordinator_data::take_all() {
  stop_added_workers();
  std::deque<caf::resumable*> left;
  for (worker_data all{self_}; auto* job = try_take(all);)
    left.push_back(job);
  return left;
}

bool set_worker_count(caf::actor_system& system, std::size_t workers) {
  auto* scheduler = dynamic_cast<standby_coordinator*>(&system.scheduler());
  return scheduler && scheduler->data().resize(workers);
}

void replace_stuck_worker(caf::actor_system& system) {
  if (auto* scheduler = dynamic_cast<standby_coordinator*>(&system.scheduler()))
    scheduler->data().rest();
}

const void* running_job() noexcept { return job_of_thread; }

const void* job_of(const caf::actor& actor) {
  return dynamic_cast<const caf::resumable*>(caf::actor_cast<caf::abstract_actor*>(actor));
}

} // namespace troupe
