// A value that actors change and ordinary threads wait on, in real or virtual time.
#pragma once

#include <troupe/cluster_access.hpp>

#include <condition_variable>
#include <mutex>

namespace troupe::detail {

template <class T>
class guarded {
public:
  /// Returns change(value).
  template <class F>
  auto update(const F& change) {
    std::lock_guard lock{mutex_};
    changed_.notify_all();
    return change(value_);
  }

  /// Returns holds(value).
  template <class F>
  bool wait(const cluster_access& cluster, std::chrono::milliseconds timeout, const F& holds) {
    auto is_done = [&] { return holds(std::as_const(value_)); };
    if (cluster.run_until) // a simulation has only this thread
      return cluster.run_until(is_done, timeout);
    std::unique_lock lock{mutex_};
    return changed_.wait_for(lock, timeout, is_done);
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  T value_{};
};

} // namespace troupe::detail
