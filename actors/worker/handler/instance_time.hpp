// All that an instance knows about time. It is part of the call_state, and belongs to whichever thread has that: the
// handler's during a step, and the instance's between steps.
#pragma once

#include "actors/worker/handler/call_state.hpp"
#include "actors/worker/handler/output_rules.hpp"
#include "runtime/worker/progress/backlog_timers.hpp"
#include "runtime/worker/time/watermark.hpp"

namespace troupe::worker {

struct instance_time : timer_limits {
  /// What the current call has done with event time.
  struct call_effects {
    bool is_event = false; ///< it has added to a window or a join, or has set an event timer
    std::uint64_t dropped_late_records = 0;
  };

  explicit instance_time(state_store& stores) : tables(stores) {}

  time_tables tables;
  watermark event_time{tables};
  call_effects call;
  output_rules outputs;
  std::optional<wall_instant> failed_timer; ///< when the last wall-clock timer whose call has failed was due
  live_input liveness;
  bool has_default_idle = false; ///< the idle time of its windows depends on `liveness`
};

inline wall_instant wall_now(const call_state& state) { return wall_instant{state.wall_ms()}; }
/// The time by which data expires. It is earlier than wall_now() while the wall clock is in doubt.
inline wall_instant expiry_now(const call_state& state) { return wall_instant{state.clock().expiry_wall().value()}; }
inline steady_instant steady_now(const call_state& state) { return steady_instant{state.monotonic_ms()}; }

} // namespace troupe::worker
