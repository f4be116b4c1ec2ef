// Follows the service behind one task, and decides which failures are final. Pure. Times are monotonic.
#pragma once

#include "runtime/worker/calls/adaptive_window.hpp"

#include <troupe/task.hpp>

namespace troupe::worker {

class service_tracker {
public:
  /// What the service has seen of one call.
  struct call_history {
    std::optional<std::int64_t> unanswered_at_ms{};   ///< the end of the last attempt that may still be running
    std::optional<std::int64_t> denied_until_ms{};    ///< when its retries end, if it stays denied
    std::int64_t denied_at_ms = 0;                    ///< the last time
    std::optional<adaptive_window::ticket> attempt{}; ///< the one in flight
  };

  explicit service_tracker(const task_options& options)
      : options_(options), window_(options.concurrency, options.timeout.count()) {}

  int concurrency() const { return options_.is_adaptive ? window_.size() : options_.concurrency; }
  bool is_probing() const { return options_.is_adaptive && window_.is_probing(); }
  bool is_down() const { return options_.is_adaptive && window_.is_down(); }
  std::int64_t next_start_ms(bool is_repeat) const {
    return options_.is_adaptive ? window_.next_start_ms(is_repeat) : 0;
  }

  void started(call_history& call, std::int64_t now_ms, bool is_repeat, std::int64_t waiting = 0) {
    call.attempt = window_.start(now_ms, is_repeat, waiting);
  }
  void succeeded(call_history& call, std::int64_t now_ms);
  /// Only with an attempt in flight. Returns the longest pause before a retry, or nothing if the failure is final.
  /// Without a `kind`, the task has not told one.
  std::optional<std::int64_t> failed(call_history& call, std::optional<service_failure> kind, std::int64_t now_ms,
                                     std::int64_t delay_ms = 0);
  /// Ends the attempt in flight, if there is one, without a verdict.
  void abandon(call_history& call);

private:
  task_options options_;
  adaptive_window window_;
  std::int64_t accepted_at_ms_ = -1; ///< the latest start of an attempt that has succeeded
};

} // namespace troupe::worker
