// Runs blocking disk operations concurrently. Threads start when they are first needed.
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

  ~io_threads();

  /// See io_scheduler::run_all(). If a task throws, this rethrows once all have finished.
  void run_all(std::size_t count, const std::function<void(std::size_t)>& task);

private:
  void grow_to(std::size_t count);
  void run_tasks(std::unique_lock<std::mutex>& lock);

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

} // namespace troupe
