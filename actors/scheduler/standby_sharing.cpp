#include "actors/scheduler/standby_sharing.hpp"

#include <utility>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

namespace troupe {

standby_sharing::coordinator_data::coordinator_data(caf::scheduler::abstract_coordinator* self) {
  auto threads = caf::get_or(self->system().config(), "scheduler.max-threads", std::size_t{1});
  working_max_ = threads > standby_threads ? threads - standby_threads : 1;
}

/// Who works looks into the queue when he is done: only for him who may work besides is somebody woken. It is who
/// worked last: his processor's caches know the data, and his part of the heap has the memory. He is called once the
/// lock is free: he would run into it, and sleep again.
void standby_sharing::coordinator_data::call_one(std::unique_lock<std::mutex>& guard) {
  if (queue_.empty() || idle_.empty() || working_ + called_ >= working_max_)
    return;
  auto* who = idle_.back();
  idle_.pop_back();
  ++called_;
  guard.unlock();
  who->notify_one();
}

void standby_sharing::coordinator_data::enqueue(caf::resumable* job) {
  std::unique_lock guard{lock_};
  queue_.push_back(job);
  call_one(guard);
}

caf::resumable* standby_sharing::coordinator_data::dequeue(worker_data& worker) {
  std::unique_lock guard{lock_};
  if (std::exchange(worker.works, true))
    --working_;
  while (!may_work()) {
    idle_.push_back(&worker.call);
    worker.call.wait(guard);
    if (std::erase(idle_, &worker.call) == 0) // it was no false alarm
      --called_;
  }
  ++working_;
  auto* job = queue_.front();
  queue_.pop_front();
  return job;
}

void standby_sharing::coordinator_data::rest() {
  std::unique_lock guard{lock_};
  --working_;
  call_one(guard);
}

void standby_sharing::coordinator_data::go_on() {
  std::unique_lock guard{lock_};
  ++working_;
}

std::deque<caf::resumable*> standby_sharing::coordinator_data::take_all() {
  std::unique_lock guard{lock_};
  return std::exchange(queue_, {});
}

} // namespace troupe
