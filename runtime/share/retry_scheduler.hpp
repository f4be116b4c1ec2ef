// Decides which records of a window are read next.
//
// Postponed records take turns by offset. Unless a fetch asks for another order, they get a tenth of the members' time
// while other records wait. A read that must wait gives up its turn, so it holds up no other kind of record.
#pragma once

#include "runtime/share/retry_debt.hpp"
#include "runtime/share/run_table.hpp"

#include <functional>

namespace troupe::share {

/// The reads of one kind of record. After one has had to wait, the lane pauses and then continues with its newest
/// records, because those are the most likely to be on the local disk.
class read_lane {
public:
  using filter = std::function<bool(const offset_run&)>;

  /// One of `runs` that `accepts`. Normally that is the first from `from` on, or else the first of all.
  std::optional<offset_run> choose(const run_table& table, const std::set<offset>& runs, offset from,
                                   std::int64_t now_ms, const filter& accepts) const;
  void defer(offset at, read_delay why, std::int64_t now_ms);
  void served(offset first);
  /// Returns to the order of the offsets.
  void reset() { below_.reset(); }

  bool is_paused(std::int64_t now_ms) const { return now_ms < paused_until_ms_; }
  std::int64_t paused_until_ms() const { return paused_until_ms_; }

private:
  std::int64_t paused_until_ms_ = 0;
  std::optional<offset> below_; ///< while the newest go first: the runs that end above it have had their turn
};

/// delivery_window describes the methods, and `limit` is its limit.
class retry_scheduler {
public:
  std::optional<offset_run> choose_next(const run_table& table, offset limit, offset log_end, std::int64_t now_ms,
                                        const fetch_budget* fetch);
  std::optional<offset_run> choose_dead(const run_table& table, const window_context& context);
  const delivery_turn& turn() const { return turn_; }
  void resume(const delivery_turn& turn) { turn_ = turn; }
  std::optional<offset_run> next_available(const run_table& table, offset limit, offset from) const;

  void acquired(const offset_run& run);
  void defer(const offset_run& run, read_delay why, std::int64_t now_ms);
  /// When the next pause of a lane ends.
  std::int64_t due_ms(std::int64_t now_ms) const;

private:
  read_lane& lane_of(const offset_run& run);
  std::optional<offset_run> choose_ordinary(const run_table& table, offset limit, offset log_end,
                                            std::int64_t now_ms) const;
  std::optional<offset_run> choose_postponed(const run_table& table, offset log_end, std::int64_t now_ms,
                                             std::optional<timestamp_ms> skips_spent_since) const;

  retry_debt debt_;
  delivery_turn turn_;
  offset next_retry_{0}; ///< where the turn of the postponed records continues
  read_lane fresh_;      ///< only pauses, because first deliveries keep the order of the log
  read_lane released_;
  read_lane postponed_;
  read_lane dead_;
};

} // namespace troupe::share
