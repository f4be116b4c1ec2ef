// Threads for blocking calls that may never return, such as those on a hung mount.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

namespace troupe::objects {

/// Thread-safe. A job times out if it makes no progress, or while it waits and no other job does. Its thread cannot be
/// interrupted and is not replaced, so a hang costs a bounded number of threads.
class deadline_pool {
public:
  using progress = std::function<void()>;

  struct job {
    /// Owns all that it uses, since it may outlive the pool.
    std::function<void(const progress&)> run;
    /// Called once, under the pool's lock, unless the pool stops first.
    std::function<void(bool has_timed_out)> finish;
    std::chrono::milliseconds extra_time{};
  };

  /// `name` is the threads' name, a literal of at most 15 characters.
  deadline_pool(const char* name, std::size_t threads, std::chrono::milliseconds timeout);
  deadline_pool(const deadline_pool&) = delete;
  deadline_pool& operator=(const deadline_pool&) = delete;
  ~deadline_pool() { stop(); }

  void post(job work);
  /// Drops outstanding and later jobs, and waits for running ones for a second at most.
  void stop();

private:
  struct shared_state;

  std::shared_ptr<shared_state> state_;
};

} // namespace troupe::objects
