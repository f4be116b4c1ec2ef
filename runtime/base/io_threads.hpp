// Runs blocking operations, such as those on a disk, concurrently. Threads start when they are first needed.
#pragma once

#include "runtime/base/worker_pool.hpp"

#include <condition_variable>
#include <cstddef>
#include <exception>
#include <functional>
#include <mutex>

namespace troupe {

class io_threads {
public:
  /// Including the caller's thread.
  static constexpr std::size_t concurrency = 16;

  io_threads() : io_threads("flusher-io", concurrency) {}
  /// `name` is the threads' name, a literal of at most 15 characters.
  io_threads(const char* name, std::size_t threads_max);

  /// See io_scheduler::run_all(). If a task throws, this rethrows once all have finished.
  void run_all(std::size_t count, const std::function<void(std::size_t)>& task);

private:
  void call_helper();
  void run_tasks(std::unique_lock<std::mutex>& lock);

  std::mutex mutex_;
  std::condition_variable all_done_;
  const std::function<void(std::size_t)>* task_ = nullptr;
  std::size_t count_ = 0;
  std::size_t started_ = 0;
  std::size_t finished_ = 0;
  std::exception_ptr thrown_;
  worker_pool helpers_; ///< last, so that it stops first
};

/// Calls `task` for each index below `count`, on threads that end with the call.
inline void for_each_parallel(std::size_t count, std::size_t threads_max,
                              const std::function<void(std::size_t)>& task) {
  io_threads{"parallel-io", threads_max}.run_all(count, task);
}

} // namespace troupe
