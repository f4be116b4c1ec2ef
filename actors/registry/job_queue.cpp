#include "actors/registry/job_queue.hpp"

#include "actors/scheduler/blocking_pool.hpp"

namespace troupe::registry {

namespace {

constexpr std::size_t waiting_jobs_max = 1'024;

} // namespace

bool job_queue::add(std::function<void()> job) {
  std::unique_lock lock{mutex_};
  if (jobs_.size() >= waiting_jobs_max)
    return false;
  jobs_.push_back(std::move(job));
  if (threads_ == threads_max_)
    return true;
  ++threads_;
  lock.unlock();
  run_blocking(system_, [self = shared_from_this()] { self->work(); });
  return true;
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
