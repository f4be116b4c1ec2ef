// What outlives the restarts of an instance. Only one actor uses it at a time.
#pragma once

#include "runtime/worker/failures/crash_tracker.hpp"
#include "runtime/worker/placement/status_table.hpp"

namespace troupe::worker {

/// A thread cannot be killed. An instance fails for good when this many of its calls have not returned.
constexpr std::size_t stuck_calls_max = 8;

struct instance_history {
  instance_history(failure_policy on_failure, crash_policy on_crash, status_entry entry)
      : status(std::move(entry)), failures(on_failure), crashes(on_crash) {}

  /// Publishes a failure. No delay means that there is no restart.
  void note_failure(const diagnostic& why, std::optional<std::int64_t> delay_ms) {
    restart_delay_ms = delay_ms.value_or(0);
    status->update([&](instance_status& now) {
      now.state = delay_ms ? instance_state::restarting : instance_state::failed;
      now.restarts += delay_ms.has_value();
      set_last_error(now, why);
    });
  }

  status_entry status;
  failure_tracker failures;
  crash_tracker crashes;
  bool has_loaded_crashes = false;
  bool awaits_remedy = false;                         ///< the status shows that the handler has thrown needs_operator
  std::vector<std::weak_ptr<const void>> stuck_calls; ///< each expires when its call returns
  std::int64_t restart_delay_ms = 0;
  std::string exit_reason;                  ///< of an instance that terminated by itself
  errc failure_code = errc::invalid_record; ///< what a job returns if the instance has failed
};

} // namespace troupe::worker
