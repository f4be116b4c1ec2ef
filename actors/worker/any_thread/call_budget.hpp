// Divides what durable calls may use of a process among the instances that have open calls, and the rate of a task
// among the instances of its actor. Thread-safe.
#pragma once

#include "runtime/worker/calls/call_schedule.hpp"

namespace troupe::worker {

struct placed_settings;

/// For the instances that have real threads. `attempts_max` is what the descriptors allow; 0: unlimited.
void set_call_budget(std::size_t attempts_max, std::size_t node_memory_bytes);

/// One instance's part.
class call_budget_share {
public:
  explicit call_budget_share(const placed_settings& actor);
  ~call_budget_share();
  call_budget_share(const call_budget_share&) = delete;
  call_budget_share& operator=(const call_budget_share&) = delete;

  /// Reports what the instance uses now, and returns what it may use.
  call_limits update(bool has_calls, std::size_t attempts);
  /// Takes the next start of a task, and returns how long it must wait. The instances on this node pool their parts of
  /// the rate. `now_ms` is monotonic.
  std::int64_t reserve_start(const std::string& task, double rate_per_instance, std::int64_t now_ms);

private:
  const placed_settings& actor_;
  bool has_calls_ = false;
  std::size_t attempts_ = 0;
};

} // namespace troupe::worker
