#include "runtime/object_store/worker_pool.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>

#include <pthread.h>

namespace troupe::objects {

struct worker_pool::job_queue {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::function<void()>> jobs;
  bool is_stopped = false;

  bool run_next() {
    std::unique_lock lock{mutex};
    changed.wait(lock, [this] { return is_stopped || !jobs.empty(); });
    if (is_stopped)
      return false;
    auto job = std::move(jobs.front());
    jobs.pop_front();
    lock.unlock();
    job();
    return true;
  }
};

worker_pool::worker_pool(const char* name, std::size_t threads) : queue_(std::make_shared<job_queue>()) {
  while (threads_.size() < threads)
    threads_.emplace_back([name, queue = queue_] {
      pthread_setname_np(pthread_self(), name);
      while (queue->run_next()) {
      }
    });
}

void worker_pool::post(std::function<void()> job) {
  // Notified under the lock: the job may destroy the pool as soon as it is visible.
  std::lock_guard lock{queue_->mutex};
  if (queue_->is_stopped)
    return;
  queue_->jobs.push_back(std::move(job));
  queue_->changed.notify_one();
}

void worker_pool::stop() {
  std::deque<std::function<void()>> dropped;
  {
    std::lock_guard lock{queue_->mutex};
    queue_->is_stopped = true;
    dropped.swap(queue_->jobs);
  }
  queue_->changed.notify_all();
  for (auto& thread : threads_)
    thread.get_id() == std::this_thread::get_id() ? thread.detach() : thread.join();
  threads_.clear();
}

} // namespace troupe::objects
