// Lets disk operations take virtual time. While a disk is slow, each job runs on its own stack and is suspended inside
// the operation, so the actor blocks as it does on a real disk while all other actors go on. A job that needs
// a mutex which a suspended one holds is suspended too.
#pragma once

#include "actors/simulated/job_pool.hpp"
#include "tests/simulation/virtual_clock.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <pthread.h>

namespace troupe::simulation::cluster {

class blocking_jobs {
public:
  /// How many milliseconds an operation ("write", "sync", "read", ...) on a path takes.
  using latency = std::function<std::int64_t(std::string_view kind, const std::string& path)>;
  static constexpr std::int64_t forever_ms = INT64_MAX / 2;

  blocking_jobs(simulated::job_pool& jobs, const virtual_clock& clock);
  ~blocking_jobs();

  /// Resumes a job whose operation is due, or else acts like job_pool::run_one().
  std::optional<int> run_one(random_source& random);
  /// When the next suspended job is due.
  std::int64_t next_ms() const;

  void slow_down(int node, latency of_disk) { latencies_[node] = std::move(of_disk); }
  /// The node's disk is fast again, and its suspended jobs run to their end.
  void restore(int node);
  /// Call before each operation of the node's disk. Operations outside a job take no time.
  void before_operation(int node, std::string_view kind, const std::string& path);
  /// Replaces pthread_mutex_lock(), which would block the only thread and with it the job that holds the mutex.
  static int lock(pthread_mutex_t* mutex);

private:
  struct fiber;
  using fiber_ptr = std::unique_ptr<fiber>;

  void suspend(int node, std::int64_t due_ms);
  std::optional<int> enter(fiber_ptr which);
  fiber_ptr take_suspended(const std::function<bool(const fiber&)>& is_wanted);

  simulated::job_pool& jobs_;
  const virtual_clock& clock_;
  std::map<int, latency> latencies_;
  std::vector<fiber_ptr> suspended_;
  fiber_ptr idle_; ///< kept for its stack
  fiber* running_ = nullptr;
};

} // namespace troupe::simulation::cluster
