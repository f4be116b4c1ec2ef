#include "runtime/base/worker_pool.hpp"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>

#include <pthread.h>

namespace troupe {

struct worker_pool::job_queue {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::function<void()>> jobs;
  std::size_t running = 0;
  bool is_stopped = false;

  void serve() {
    std::unique_lock lock{mutex};
    while (true) {
      changed.wait(lock, [this] { return is_stopped || !jobs.empty(); });
      if (is_stopped)
        return;
      auto job = std::move(jobs.front());
      jobs.pop_front();
      ++running;
      lock.unlock();
      std::exchange(job, nullptr)(); // what it captures is destroyed outside the lock
      lock.lock();
      --running;
    }
  }
};

worker_pool::worker_pool(const char* name, on_demand limits)
    : name_(name), limits_(limits), queue_(std::make_shared<job_queue>()) {}

worker_pool::worker_pool(const char* name, std::size_t threads) : worker_pool(name, on_demand{threads, SIZE_MAX}) {
  while (threads_.size() < threads)
    add_thread();
}

void worker_pool::add_thread() {
  threads_.emplace_back([name = name_, queue = queue_] {
    pthread_setname_np(pthread_self(), name);
    queue->serve();
  });
}

bool worker_pool::post(std::function<void()> job) {
  // Notified under the lock: the job may destroy the pool as soon as it is visible.
  std::lock_guard lock{queue_->mutex};
  if (queue_->is_stopped || queue_->jobs.size() >= limits_.waiting_max)
    return false;
  if (threads_.size() < std::min(queue_->running + queue_->jobs.size() + 1, limits_.threads_max))
    add_thread();
  queue_->jobs.push_back(std::move(job));
  queue_->changed.notify_one();
  return true;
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

} // namespace troupe
