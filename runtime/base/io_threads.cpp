#include "runtime/base/io_threads.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include <pthread.h>

namespace troupe {

io_threads::~io_threads() {
  {
    std::lock_guard lock{mutex_};
    is_stopping_ = true;
  }
  has_work_.notify_all();
  for (auto& thread : threads_)
    thread.join();
}

void io_threads::run_all(std::size_t count, const std::function<void(std::size_t)>& task) {
  if (count == 0)
    return;
  grow_to(std::clamp<std::size_t>(threads_max_, 1, count) - 1);
  std::unique_lock lock{mutex_};
  task_ = &task;
  count_ = count;
  started_ = finished_ = 0;
  run_tasks(lock);
  all_done_.wait(lock, [this] { return finished_ == count_; });
  if (thrown_)
    std::rethrow_exception(std::exchange(thrown_, nullptr));
}

void io_threads::grow_to(std::size_t count) {
  try {
    while (threads_.size() < count)
      threads_.emplace_back([this] {
        pthread_setname_np(pthread_self(), name_);
        std::unique_lock lock{mutex_};
        while (!is_stopping_) {
          run_tasks(lock);
          has_work_.wait(lock, [this] { return is_stopping_ || started_ < count_; });
        }
      });
  } catch (const std::system_error&) {
    // At the process's thread limit, the existing threads do all the work.
  }
}

// Each thread wakes the next, so a fast disk wakes few.
void io_threads::run_tasks(std::unique_lock<std::mutex>& lock) {
  while (started_ < count_) {
    auto index = started_++;
    auto has_more = started_ < count_;
    lock.unlock();
    if (has_more)
      has_work_.notify_one();
    try {
      (*task_)(index);
      lock.lock();
    } catch (...) {
      lock.lock();
      thrown_ = std::current_exception();
    }
    if (++finished_ == count_)
      all_done_.notify_one();
  }
}

} // namespace troupe
