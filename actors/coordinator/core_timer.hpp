// Wakes an actor when its pure core is due.
#pragma once

#include "actors/supervision/supervisor.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/coordinator/shard.hpp"

namespace troupe {

inline coordinator::moment moment_of(const clock_port& clock) {
  return {clock.monotonic_ns() / ns_per_ms, clock.wall()};
}

class core_timer {
public:
  core_timer(caf::scheduled_actor* self, std::function<void()> fire) : self_(self), fire_(std::move(fire)) {}

  /// Fires once, at `due_ms` or earlier. Costs nothing if it is already set to fire by then.
  void wake_at(std::int64_t due_ms, const clock_port& clock) {
    if (due_ms >= armed_ms_)
      return;
    auto now_ms = clock.monotonic_ns() / ns_per_ms;
    armed_ms_ = std::min(due_ms, now_ms + delay_max_ms);
    std::chrono::milliseconds delay{std::max<std::int64_t>(armed_ms_ - now_ms, 1)};
    supervision::run_after(self_, delay, [this, at_ms = armed_ms_] {
      if (at_ms != armed_ms_)
        return;
      armed_ms_ = coordinator::no_deadline_ms;
      fire_();
    });
  }

private:
  /// CAF cannot cancel a timer, which keeps the memory of a stopped actor allocated.
  static constexpr std::int64_t delay_max_ms = 60'000;

  caf::scheduled_actor* self_;
  std::function<void()> fire_;
  std::int64_t armed_ms_ = coordinator::no_deadline_ms;
};

} // namespace troupe
