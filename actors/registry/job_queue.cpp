#include "actors/registry/job_queue.hpp"

#include "actors/scheduler/blocking_pool.hpp"

#include <algorithm>

namespace troupe::registry {

namespace {

constexpr std::size_t waiting_jobs_max = 1'024;

} // namespace

bool job_queue::add(std::function<void()> job) {
  std::unique_lock lock{mutex_};
  if (jobs_.size() >= waiting_jobs_max)
    return false;
  jobs_.push_back(std::move(job));
  if (threads_ == std::max<std::size_t>(threads_max_, 1))
    return true;
  ++threads_;
  lock.unlock();
  start([self = shared_from_this()] { self->work(); });
  return true;
}

void job_queue::start(std::function<void()> job) {
  if (threads_max_ == 0)
    job();
  else
    run_blocking(system_, std::move(job));
}

void job_queue::work() {
  std::unique_lock lock{mutex_};
  while (!jobs_.empty()) {
    auto job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    std::exchange(job, nullptr)();
    lock.lock();
  }
  --threads_;
}

} // namespace troupe::registry
