// One turn of a handler: the calls that the step machine asks for, and what came of them.
//
// It is a single message that makes a round trip, and whoever has it owns the call_state:
//
//     the step machine fills in the request -> the handler's thread makes the calls, and fills in the result
//     -> handler_slot::step_returned() completes the result from the call_state -> the step machine gets it back
#pragma once

#include "runtime/worker/failures/failure_tracker.hpp"
#include "runtime/worker/intake/batch_cursor.hpp"
#include "runtime/worker/time/clocks.hpp"

namespace troupe::worker {

using start_offsets = std::map<client::named_partition, offset>;

constexpr std::int64_t retry_delay_max_ms = 3'600'000;

/// The outputs of a stored timer, window or result have its id in place of an offset, below no_offset.
inline offset origin_of_timer(std::uint64_t id) { return offset{no_offset.value() - static_cast<std::int64_t>(id)}; }
inline std::uint64_t timer_of_origin(offset origin) {
  return origin < no_offset ? static_cast<std::uint64_t>(no_offset.value() - origin.value()) : 0;
}

/// The records of a step that merges lanes, in their order.
using step_slices = std::shared_ptr<const std::vector<input_slice>>;
/// The outputs of such a step have the origin `offset * step_slices_max + the index of the slice`.
constexpr std::int64_t step_slices_max = 1'024;

/// The handler has thrown retry_later.
struct retry_request {
  diagnostic why;
  std::int64_t delay_ms = 0;
  bool needs_operator = false;
};

enum class step_kind : std::uint8_t { start, assignment, records, timers, flush, committed, stop, times };

/// What the step machine asks for. Nothing changes it during the step.
struct step_request {
  step_kind what = step_kind::start;
  client::partition_set partitions{}; ///< assignment: all that are owned now
  bool is_input_idle = false;         ///< timers: the watermark may follow the clock
  failed_timers dead_timers{};

  // For a step that has a cursor.
  failed_records dead_letters{}; ///< without a dead-letter topic they are dropped
  std::optional<std::uint64_t> records_max{};
  std::optional<std::int64_t> end_offset{};          ///< of the first record to leave
  std::optional<client::acknowledge_type> verdict{}; ///< of a queue's record, unless the handler gives another
  step_slices slices{};                              ///< if an intake merges the records; null: the cursor has them all
  bool is_forwarding = false;                        ///< the records are of forwarding lanes
};

struct step_result {
  // --- how the step has ended, by the handler's thread ---

  std::string broken_invariant{};           ///< if not empty, nothing else counts, and the instance must end
  std::optional<handler_failure> failure{}; ///< the call was rolled back and the handler destroyed
  std::optional<retry_request> retry{};     ///< the call for the record at the cursor was rolled back
  bool awaits_prepare = false;              ///< it has yielded while prepare() runs for the record at the cursor
  bool needs_newer_node = false;            ///< only another node's program knows the type of the message
  std::uint64_t given_up_timer = 0;         ///< one of step_request::dead_timers, which ends the step
  std::optional<std::int64_t> failed_ask{}; ///< its offset; it ends the step

  // --- what its calls have done, by the handler's thread ---

  bool has_flush = false;                            ///< start: the handler has flush()
  bool has_committed = false;                        ///< start: the handler has committed()
  bool is_retired = false;                           ///< retire() has returned true
  start_offsets starts{};                            ///< assignment: returned by assigned()
  std::vector<std::optional<event_instant>> times{}; ///< times: time_of() for the first records
  std::uint64_t handled = 0;
  std::uint64_t repartitioned = 0; ///< of `handled`; they come again
  std::uint64_t dead_lettered = 0;
  std::uint64_t undecodable = 0; ///< those of `dead_lettered` that have not replaced the handler
  std::uint64_t dropped_late_records = 0;
  std::uint64_t timers_fired = 0; ///< stored timers and windows, also in a step of records
  std::uint64_t timers_dead_lettered = 0;
  bool has_passed_ask = false; ///< an ask other than `failed_ask` was handled
  diagnostic postponed{};      ///< why a row has just begun to wait

  // --- the call_state after the step, by the handler_slot ---

  std::optional<client::acknowledge_type> verdict{}; ///< of a queue's record
  client::offset_map manual_commits{};               ///< by context::commit()
  bool has_outputs = false;
  bool has_store_changes = false; ///< since the last commit
  bool wants_stop = false;
  bool needs_commit = false; ///< the changes take too much memory; the handler's thread may set it too
  bool has_replies = false;
  std::size_t store_bytes = 0;
  std::uint64_t stored_timers = 0;
  std::uint64_t late_records = 0;
  std::optional<event_instant> watermark{};
  std::optional<steady_instant> last_timer{};  ///< start: by then, each timer that it has set is due
  diagnostic warning{};                        ///< for the log and the status
  std::uint64_t waiting_keys = 0;              ///< with a row that waits for a retry
  std::uint64_t waiting_timer = 0;             ///< the row that has waited longest
  std::optional<wall_instant> waiting_since{}; ///< of that row
};

struct handler_step {
  step_request request{};
  /// Of a step that reads records. It starts at the first one, and returns at the first that is not handled.
  std::optional<batch_cursor> cursor{};
  std::size_t slice = 0; ///< which of request.slices the cursor is in
  step_result result{};
};

} // namespace troupe::worker
