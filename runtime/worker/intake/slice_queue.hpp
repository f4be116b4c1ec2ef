// The slices that were taken from the intake, until they are handled. Pure.
#pragma once

#include "runtime/worker/instance/handler_step.hpp"
#include "runtime/worker/intake/intake.hpp"

namespace troupe::worker {

/// Handling and forwarding have one each, so that a record that fails or waits in one does not block the other.
class slice_queue {
public:
  slice_queue(intake& source, bool is_forwarding) : source_(source), is_forwarding_(is_forwarding) {}

  /// At the first record; null if the intake has none for now.
  const batch_cursor* first(std::int64_t now_ms);
  /// The first slices, as long as `may_follow` accepts them; null if that is only one.
  step_slices for_step(std::int64_t now_ms, const std::function<bool(const input_slice&)>& may_follow);
  /// Tells the intake what the step has handled.
  void note_result(const handler_step& step);

  /// The first slice that is not prepared, unless `records` wait before it.
  std::optional<batch_cursor> unprepared(std::int64_t now_ms, std::size_t records);
  bool has_prepared_first() const noexcept { return prepared_ > 0; }
  void leave_unprepared() { ++prepared_; }

  bool is_backing_off = false;
  bool is_failing = false;

private:
  bool has_slice(std::size_t index, std::int64_t now_ms);

  intake& source_;
  const bool is_forwarding_;
  std::deque<input_slice> slices_;
  std::optional<batch_cursor> cursor_; ///< in the first slice
  std::size_t prepared_ = 0;
};

} // namespace troupe::worker
