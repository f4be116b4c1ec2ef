// Runs blocking operations, such as those on a disk, concurrently. Threads start when they are first needed.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace troupe {

class io_threads {
public:
  /// Including the caller's thread.
  static constexpr std::size_t concurrency = 16;

  io_threads() = default;
  /// `name` is the threads' name, a literal of at most 15 characters.
  io_threads(const char* name, std::size_t threads_max) : name_(name), threads_max_(threads_max) {}
  ~io_threads();

  /// See io_scheduler::run_all(). If a task throws, this rethrows once all have finished.
  void run_all(std::size_t count, const std::function<void(std::size_t)>& task);

private:
  void grow_to(std::size_t count);
  void run_tasks(std::unique_lock<std::mutex>& lock);

  const char* name_ = "flusher-io";
  std::size_t threads_max_ = concurrency;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::condition_variable all_done_;
  const std::function<void(std::size_t)>* task_ = nullptr;
  std::size_t count_ = 0;
  std::size_t started_ = 0;
  std::size_t finished_ = 0;
  std::exception_ptr thrown_;
  bool is_stopping_ = false;
  std::vector<std::thread> threads_;
};

/// Calls `task` for each index below `count`, on threads that end with the call.
inline void for_each_parallel(std::size_t count, std::size_t threads_max,
                              const std::function<void(std::size_t)>& task) {
  io_threads{"parallel-io", threads_max}.run_all(count, task);
}

} // namespace troupe
