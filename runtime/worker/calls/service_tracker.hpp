// Follows the service behind one task, and decides which failures are final. Pure. Times are monotonic.
#pragma once

#include "runtime/worker/calls/adaptive_window.hpp"

#include <troupe/task.hpp>

namespace troupe::worker {

class service_tracker {
public:
  /// What the service has seen of one call.
  struct call_history {
    std::int64_t known_since_ms = 0;
    std::optional<std::int64_t> unanswered_at_ms{}; ///< the end of the last attempt that may still be running
    std::optional<std::int64_t> denied_since_ms{};
    std::optional<adaptive_window::ticket> attempt{}; ///< the one in flight
    adaptive_window::record_history record{};
  };

  explicit service_tracker(const task_options& options);

  int concurrency() const { return options_.is_adaptive ? window_.size() : options_.concurrency; }
  bool is_paused() const { return options_.is_adaptive && window_.is_paused(); }
  /// Nothing if an attempt must end first.
  std::optional<std::int64_t> next_start_ms() const { return options_.is_adaptive ? window_.next_start_ms() : 0; }

  void started(call_history& call, std::int64_t now_ms) { call.attempt = window_.start(now_ms); }
  void succeeded(call_history& call, std::int64_t now_ms);
  /// Only with an attempt in flight. Returns whether to retry the call. Without a `kind`, the task has not told one.
  bool failed(call_history& call, std::optional<service_failure> kind, std::int64_t now_ms, std::int64_t delay_ms = 0);
  /// Ends the attempt in flight, if there is one, without a verdict.
  void abandon(call_history& call);

private:
  bool is_final(const call_history& call, std::optional<service_failure> kind, std::int64_t now_ms) const;

  task_options options_;
  adaptive_window window_;
  std::optional<std::int64_t> denying_since_ms_; ///< without a success or another kind of outage since
};

} // namespace troupe::worker
