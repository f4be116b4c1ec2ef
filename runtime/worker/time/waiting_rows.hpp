// The stored timers, windows and results whose handler has thrown retry_later. Pure.
//
// A wall-clock timer or a result holds up those of its key. Rows of event time have their place among the records, so
// they hold up each other and the records. The rows stay unchanged, and a restarted instance tries them at once.
#pragma once

#include "runtime/worker/time/stored_time.hpp"

namespace troupe::worker {

class waiting_rows {
public:
  /// The row is about to be delivered.
  void begin(const due_row& row);
  /// Its call was rolled back. `retry_at_ms` gets the number of retries in a row.
  void postpone(const due_row& row, std::int64_t wall_ms, const std::function<std::int64_t(std::int64_t)>& retry_at_ms);
  /// Ends the waits that are over, and returns when the next one is.
  std::optional<std::int64_t> release(std::int64_t now_ms);
  /// Afterwards, the earliest row of this table is not of a key that waits.
  void pass_over(state_table& table);

  bool holds_records() const { return waits_.contains(std::nullopt); }
  bool holds(std::string_view key) const { return waits_.contains(holder{key}); }
  std::size_t size() const noexcept { return waits_.size(); }
  /// Since when the oldest row waits, and its id; -1 and 0 if there is none.
  using age = std::pair<std::int64_t, std::uint64_t>;
  age oldest() const { return by_age_.empty() ? age{-1, 0} : *by_age_.begin(); }
  /// Of the rows that have begun to wait after `after_ms`; INT64_MAX if there is none.
  std::int64_t oldest_since(std::int64_t after_ms) const {
    const auto found = by_age_.upper_bound({after_ms, UINT64_MAX});
    return found == by_age_.end() ? INT64_MAX : found->first;
  }

private:
  using holder = std::optional<std::string>; ///< a key, or nothing for event time
  struct retries {
    std::int64_t count = 0;
    std::int64_t since_ms = 0;
  };
  struct wait {
    age cause;
    std::map<std::pair<std::string_view, std::string>, state_table*> rows{}; ///< set aside, by table name and key
  };

  std::map<holder, wait> waits_;
  std::set<std::pair<std::int64_t, holder>> by_end_;
  std::set<age> by_age_;
  std::map<std::uint64_t, retries> retries_;
  retries current_;
};

} // namespace troupe::worker
