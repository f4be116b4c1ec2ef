#include "runtime/base/io_threads.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

namespace troupe {

io_threads::io_threads(const char* name, std::size_t threads_max)
    : helpers_(name, worker_pool::on_demand{std::max<std::size_t>(threads_max, 1) - 1, threads_max}) {}

void io_threads::run_all(std::size_t count, const std::function<void(std::size_t)>& task) {
  if (count <= 1) { // such a call may come while another is running
    if (count == 1)
      task(0);
    return;
  }
  std::unique_lock lock{mutex_};
  task_ = &task;
  count_ = count;
  started_ = finished_ = 0;
  run_tasks(lock);
  all_done_.wait(lock, [this] { return finished_ == count_; });
  if (thrown_)
    std::rethrow_exception(std::exchange(thrown_, nullptr));
}

// A helper that comes late finds no task, or those of a later call.
void io_threads::call_helper() {
  try {
    helpers_.post([this] {
      std::unique_lock lock{mutex_};
      run_tasks(lock);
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
      call_helper();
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
