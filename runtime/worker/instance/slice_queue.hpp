// The slices that were taken from the intake, until they are handled. Pure.
#pragma once

#include "runtime/worker/instance/handler_step.hpp"
#include "runtime/worker/intake/intake.hpp"

#include <deque>

namespace troupe::worker {

/// Handling and forwarding have one each, so that a record that fails or waits in one does not block the other.
class slice_queue {
public:
  slice_queue(intake& source, bool is_forwarding) : source_(source), is_forwarding_(is_forwarding) {}

  /// At the first record; null if the intake has none for now.
  const batch_cursor* first(steady_instant now);
  /// The first slices, as long as `may_follow` accepts them; null if that is only one.
  step_slices for_step(steady_instant now, const std::function<bool(const input_slice&)>& may_follow);
  /// Tells the intake what the step has handled.
  void note_result(const handler_step& step);

  /// The first slice that is not prepared, unless `records` wait before it.
  std::optional<batch_cursor> unprepared(steady_instant now, std::size_t records);
  bool has_prepared_first() const noexcept { return prepared_ > 0; }
  void leave_unprepared() { ++prepared_; }

  bool is_backing_off = false;
  bool is_failing = false;

private:
  bool has_slice(std::size_t index, steady_instant now);

  intake& source_;
  const bool is_forwarding_;
  std::deque<input_slice> slices_;
  std::optional<batch_cursor> cursor_; ///< in the first slice
  std::size_t prepared_ = 0;
};

/// Decides whether the next step handles records or forwards them.
class slice_turns {
public:
  struct restrictions {
    bool is_backing_off = false; ///< a queue whose record has asked for a retry must wait
    bool only_forwards = false;
    bool keeps_turn = false;
  };

  explicit slice_turns(intake& source) : source_(source) {}

  slice_queue& handling() noexcept { return handling_; }
  /// The queue of the current or the next step.
  slice_queue& current() noexcept { return is_forwarding_ ? forwarding_ : handling_; }
  bool is_forwarding() const noexcept { return is_forwarding_; }
  bool can_handle(restrictions limits) const {
    return !limits.only_forwards && !(limits.is_backing_off && handling_.is_backing_off);
  }
  /// Returns the first record of the next step; null if there is none.
  const batch_cursor* choose(restrictions limits, steady_instant now);
  void note_result(const handler_step& step);
  /// After new input: when a commit must show the other instances how far this one has forwarded.
  std::optional<steady_instant> commit_due(steady_instant now, std::int64_t interval_ms, bool is_held);

private:
  intake& source_;
  slice_queue handling_{source_, false};
  slice_queue forwarding_{source_, true};
  bool is_forwarding_ = true;
};

} // namespace troupe::worker
