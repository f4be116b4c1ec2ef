// Runs jobs that may take long, such as parsing a schema or checking a password, on a few threads of the blocking pool.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include <caf/fwd.hpp>

namespace troupe::registry {

/// Thread-safe. Create it with std::make_shared.
class job_queue : public std::enable_shared_from_this<job_queue> {
public:
  job_queue(caf::actor_system& system, std::size_t threads_max) : system_(system), threads_max_(threads_max) {}

  /// False if too many jobs are waiting.
  bool add(std::function<void()> job);
  /// Runs a job without waiting for its turn. With `threads_max` 0, this and add() run it on the caller's thread.
  void start(std::function<void()> job);

private:
  void work();

  caf::actor_system& system_;
  std::size_t threads_max_;
  std::mutex mutex_;
  std::deque<std::function<void()>> jobs_;
  std::size_t threads_ = 0;
};

} // namespace troupe::registry
