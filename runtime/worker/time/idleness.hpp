// Decides when the watermark follows the clock, because no event has come for the `idle` time of its windows.
//
// It reads the tables, and stores the last activity beside the watermark so that a restart does not begin the idle time
// again. It never moves the watermark itself.
#pragma once

#include "runtime/worker/time/time_tables.hpp"

namespace troupe::worker {

/// What keeps an input from counting as idle.
struct idle_limits {
  /// Records that were written before the idle time ended must be handled first.
  wall_bound input_handled = wall_bound::unlimited();
  /// Likewise for those that had entered the earlier actors.
  wall_bound upstream_settled = wall_bound::unlimited();
  /// Of an earlier actor, whose result must not be late. Nothing that is due after it closes.
  std::optional<event_instant> open_window{};
  /// Event time runs on from here, if that is beyond the watermark.
  std::optional<event_instant> lone_leap{};
};

/// Invariant: it only ever asks for the watermark at which the next row is due, so that as few records as possible are
/// late, and never for one beyond `limits.open_window`.
class idleness {
public:
  explicit idleness(time_tables& tables) : tables_(tables) {}

  /// Continues from the stored activity. Only the first call counts.
  void start(wall_instant now);
  /// An event was handled, or a round has moved the watermark. The idle time begins again.
  void note_activity(wall_instant now);
  /// After a move to target(), which is no activity, but has overwritten the stored one.
  void store() { tables_.store_activity(last_); }

  /// When the next window or event timer closes, unless an event comes first.
  std::optional<wall_instant> due();
  /// The watermark that closes it, if that time has come.
  std::optional<event_instant> target(wall_instant now);

  idle_limits limits;

private:
  time_tables& tables_;
  stored_activity last_;
  std::optional<wall_instant> started_;
};

struct windowed_record {
  event_instant time;
  event_instant window_end; ///< of the last window that it belongs to
  wall_instant timestamp;
};

/// Tells live input from an import, whose pauses must close no window. The default `idle` applies only to the former.
class live_input {
public:
  /// Whether the input is live after this record.
  bool add(const windowed_record& record, bool was_live, event_instant watermark, wall_instant now);

private:
  event_instant latest_live_ = event_epoch;
};

} // namespace troupe::worker
