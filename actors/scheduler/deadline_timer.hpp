// Wakes an actor at the earliest of its deadlines.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include <caf/fwd.hpp>

namespace troupe {

/// Part of an actor's state, and used only by that actor. It may be destroyed at any time, also by `on_due`.
class deadline_timer {
public:
  /// `now_ms` is the monotonic clock of the deadlines; by default, that of the actor system.
  deadline_timer(caf::scheduled_actor* self, std::function<void()> on_due, std::function<std::int64_t()> now_ms = {});
  deadline_timer(const deadline_timer&) = delete;
  deadline_timer& operator=(const deadline_timer&) = delete;

  std::int64_t now_ms() const;

  /// Calls `on_due` once, at the earliest time that was set since its last call, so `on_due` must set the next deadline
  /// again. Does nothing without a time, or with INT64_MAX. A time in the past is due in a millisecond.
  void set(std::optional<std::int64_t> at_ms);
  void cancel();

private:
  struct state;
  std::shared_ptr<state> state_;
};

} // namespace troupe
