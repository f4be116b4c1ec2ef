// The stored timers, windows and results whose handler has thrown retry_later. Pure.
//
// A wall-clock timer or a result holds up those of its key. Rows of event time have their place among the records, so
// they hold up each other and the records. The rows stay unchanged, and a restarted instance tries them at once.
#pragma once

#include "runtime/worker/time/clocks.hpp"
#include "runtime/worker/time/time_rows.hpp"

namespace troupe::worker {

/// Invariant: each wait has exactly one entry in `by_end_`, because nothing of a holder is delivered while it waits.
class waiting_rows {
public:
  /// Since when a row waits, and its id.
  using age = std::pair<wall_instant, std::uint64_t>;

  /// The row is about to be delivered.
  void begin(const due_row& row);
  /// Its call was rolled back. `retry_at` gets the number of retries in a row.
  void postpone(const due_row& row, wall_instant now, const std::function<steady_instant(std::int64_t)>& retry_at);
  /// Ends the waits that are over, and returns when the next one is.
  std::optional<steady_instant> release(steady_instant now);
  /// Afterwards, the earliest row of this table is not of a key that waits.
  void pass_over(state_table& table);

  bool holds_records() const { return waits_.contains(std::nullopt); }
  bool holds(std::string_view key) const { return !waits_.empty() && waits_.contains(holder{key}); }
  std::size_t size() const noexcept { return waits_.size(); }
  std::optional<age> oldest() const;

private:
  using holder = std::optional<std::string>; ///< a key, or nothing for event time
  struct retries {
    std::int64_t count = 0;
    wall_instant since{};
  };
  struct wait {
    age cause;
    std::map<std::pair<std::string_view, std::string>, state_table*> rows{}; ///< set aside, by table name and key
  };

  std::map<holder, wait> waits_;
  std::set<std::pair<steady_instant, holder>> by_end_;
  std::set<age> by_age_;
  std::map<std::uint64_t, retries> retries_; ///< by the row's id
  retries current_;                          ///< of the row that is being delivered
};

} // namespace troupe::worker
