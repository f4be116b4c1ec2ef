// Decides which available records of a window are delivered next. Postponed records take turns by offset, and get a
// tenth of the members' time while other records wait.
#pragma once

#include "runtime/share/retry_debt.hpp"
#include "runtime/share/run_table.hpp"

namespace troupe::share {

/// `limit` is that of delivery_window.
class retry_scheduler {
public:
  /// As in delivery_window.
  std::optional<offset_run> choose_next(const run_table& table, offset limit, offset log_end, std::int64_t now_ms);
  std::optional<offset_run> next_available(const run_table& table, offset limit, offset from) const;
  /// The chosen records below `end` have been acquired.
  void acquired(offset end);

private:
  retry_debt debt_;
  offset next_retry_{0}; ///< where the turn of the postponed records continues
  bool is_retry_turn_ = false;
};

} // namespace troupe::share
