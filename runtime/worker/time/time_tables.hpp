// Reads and writes the rows of time: timers, the due times of windows and joins, expiry times and the watermark.
// time_rows.hpp has their layout. They are rows of the stores, so they commit and roll back with the other state.
//
// This class says what is due at a given time. It does not decide what time it is: the watermark and the caller do.
#pragma once

#include "runtime/worker/time/time_mark.hpp"
#include "runtime/worker/time/waiting_rows.hpp"

namespace troupe::worker {

/// When the last event was handled, and the watermark after it.
struct stored_activity {
  wall_instant at;
  event_instant watermark;
};

/// Up to what time the rows of one key are due, whatever the watermark and the other keys are. Empty: none is.
struct due_limits {
  std::optional<wall_instant> timers{};
  std::optional<event_instant> event_timers{};
  std::optional<event_instant> windows{};
  wall_bound results{};
};

/// Invariants: a key has at most one timer of each name, in either domain. The watermark's row exists before it is set.
class time_tables {
public:
  explicit time_tables(state_store& stores) : stores_(stores) {}

  state_store& stores() { return stores_; }
  /// If not, none of the functions that take a time has anything to do.
  bool is_used() {
    if (known_tables_ != stores_.reserved_tables().size())
      refresh();
    return timers_.unnamed || timers_.named || watermark_ || results_ || !expiring_.empty();
  }

  // --- timers ---

  /// Replaces the timer. It keeps `cause` for its outputs. Errors as state_table::set().
  result<void> schedule(timer_key timer, wall_instant due, std::string_view cause = {});
  result<void> schedule(timer_key timer, event_instant due, std::string_view cause = {});
  void unschedule(timer_key timer);
  /// Also erases the key's open windows, and its records in joins.
  void unschedule_all(std::string_view key);
  /// When the key's unnamed timer is due, by the clock that it was set for.
  std::optional<std::int64_t> scheduled_ms(std::string_view key);
  /// Timers and open windows.
  std::size_t pending_count();

  // --- the watermark ---

  /// Empty until the handler uses event time.
  std::optional<event_instant> watermark();
  /// Creates its row, at the epoch. Errors as state_table::set().
  result<void> start_watermark();
  void set_watermark(event_instant time);
  /// An ask has its caller's clock, so it moves the watermark only while the stream's events are asks too.
  bool are_events_asks() const noexcept { return watermark_ != nullptr && watermark_->size() > 1; }
  void note_event(bool is_ask);

  /// 0: these windows close only by records. Errors as state_table::set().
  result<void> set_idle(std::string_view windows, std::int64_t idle_ms);
  bool has_idle(std::string_view windows);
  std::optional<std::int64_t> shortest_idle_ms();
  /// It is stored only while windows have an idle time, and lost when the watermark is set.
  void store_activity(const stored_activity& activity);
  std::optional<stored_activity> activity();

  // --- what is due by event time ---

  /// The watermark at which the next event timer, window or record of a join is due.
  std::optional<event_instant> event_due();
  /// Likewise, but empty while such a row waits for a retry, which holds up the others.
  std::optional<event_instant> deliverable_event_due();
  bool has_due_event();
  /// The window that closes next.
  std::optional<open_window> next_window();
  /// The watermark that closes all windows that start by `start` and end by `end`. Empty if there is none.
  std::optional<event_instant> closing_watermark(event_instant start, event_instant end);

  // --- what is due by the wall clock ---

  std::optional<wall_instant> timer_due();
  bool has_result();
  /// When the call of the next result was made.
  std::optional<wall_instant> oldest_result();
  bool has_expiring_entries();
  /// An idempotency key expires only once `input_handled` covers its time, since a repetition may be in the backlog.
  std::optional<wall_instant> expiry_due(const wall_bound& input_handled);
  /// Erases the entries for which that time has passed.
  void expire(wall_instant now, const wall_bound& input_handled);
  /// When the next idempotency key expires, whether or not the input is handled up to then.
  std::optional<wall_instant> request_due();

  // --- delivery ---

  /// Erases and returns the earliest row that the watermark has made due.
  std::optional<due_row> take_due_event();
  /// Likewise, or else a result, or else a wall-clock timer that is due by `timers_until`.
  std::optional<due_row> take_due(std::optional<wall_instant> timers_until);
  /// The earliest due row of the key. It is not erased.
  std::optional<due_row> find_due(std::string_view key, const due_limits& until);
  waiting_rows& waiting() { return waiting_; }

private:
  /// Each pointer to a table is null until the table exists.
  struct timer_tables {
    state_table* unnamed = nullptr;
    state_table* named = nullptr;

    state_table* of(timer_key timer) const { return timer.name.empty() ? unnamed : named; }
  };
  struct expiring_table {
    state_table* times;
    state_table* entries;
  };

  /// Finds the reserved tables that were added since the last call.
  void refresh();
  void adopt(state_table& table);
  result<void> replace_timer(timer_key timer, const timer_tables& other_domain, std::string_view table,
                             std::string_view row);
  std::optional<wall_instant> expiry_of(const expiring_table& table, const wall_bound& input_handled) const;
  state_table* deliverable_event_table();
  state_table* deliverable_timer_table();
  std::optional<due_row> due_row_in(state_table* table, std::string_view key, std::optional<std::int64_t> until_ms,
                                    time_domain domain) const;

  state_store& stores_;
  std::size_t known_tables_ = 0; ///< of stores_.reserved_tables()
  timer_tables timers_;
  timer_tables event_timers_;
  state_table* watermark_ = nullptr;
  state_table* idle_ = nullptr;
  state_table* results_ = nullptr;
  state_table* requests_ = nullptr;
  /// Event timers, windows and joins. They are sorted by name, so that equal times have the same order on every node.
  std::vector<state_table*> event_tables_;
  std::vector<expiring_table> expiring_;
  waiting_rows waiting_;
};

} // namespace troupe::worker
