// What an instance's commit says about time: to itself after a restart, to the other instances, and to later actors.
// It is stored as part of each input_mark.
#pragma once

#include "runtime/worker/time/clocks.hpp"

namespace troupe::worker {

struct open_window {
  event_instant start;
  event_instant end;

  friend bool operator==(const open_window&, const open_window&) = default;
};

/// The outputs that an instance has sent round a cycle; see cycle_turns.hpp.
struct turn_mark {
  std::int64_t count = 0;
  std::int64_t forgotten = 0;              ///< `earliest` says nothing about this many of the first ones
  std::optional<event_instant> earliest{}; ///< the lowest timestamp among the others

  friend auto operator<=>(const turn_mark&, const turn_mark&) = default;
};

struct time_mark {
  // Set by watermark::marks().
  std::optional<event_instant> latest{};        ///< the latest time of a record that counts
  std::optional<event_instant> leap{};          ///< a much later one that is not confirmed
  std::optional<event_instant> lone_while{};    ///< `leap` is lone while this is the latest time of all instances
  std::optional<event_instant> closed_until{};  ///< if it follows `latest` in rounds: nothing is open up to this time
  std::optional<event_instant> close_request{}; ///< by `troupe actor close-windows`, for windows that end by this time
  std::optional<open_window> next_window{};     ///< the one that closes next
  bool has_record_events = false;               ///< the handler has used records for windows, joins or event timers
  bool is_shared = false;                       ///< the watermark follows `latest` of all instances

  // Set by progress_tracker::marks().
  std::optional<wall_instant> source_reached{}; ///< by context::report_progress()
  std::optional<wall_instant> held_since{};     ///< as pending_work::held_since, without the work that keeps failing
  std::optional<wall_instant> committed_at{};   ///< with `held_since`: the instance's clock
  std::int64_t dropped_late_records = 0;        ///< those that went to no topic
  std::int64_t dropped_epoch = 0;               ///< the restart_epoch under which those were counted
  bool is_direct = false;                       ///< its repartition topic exists, but it no longer reads that

  turn_mark turns{}; ///< from metadata.version 16 on

  // Below metadata.version 16; see output_rules.hpp.
  std::optional<event_instant> cycling_since{}; ///< when it has first given a turn the clock's time
  std::optional<event_instant> output_floor{};  ///< no output inherits an earlier time

  friend bool operator==(const time_mark&, const time_mark&) = default;
};

/// The nearest time that a word can hold.
template <class Instant>
constexpr Instant storable(Instant time) {
  return std::max(time, Instant{1});
}

} // namespace troupe::worker
