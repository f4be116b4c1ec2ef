// The offsets of a delivery window as runs in the same state, with the indexes that spare a fetch from scanning them.
#pragma once

#include "runtime/share/delivery_window.hpp"
#include <troupe/check.hpp>

#include <limits>
#include <map>
#include <set>

namespace troupe::share {

/// No record has this offset, so as a bound it excludes none.
constexpr offset max_offset{std::numeric_limits<std::int64_t>::max()};

/// What the offsets of one run have in common.
struct run_status {
  record_state state = record_state::available;
  std::int16_t deliveries = 0; ///< since it was last postponed
  retry_history retries = {};
  std::int64_t due_ms = 0;        ///< the end of the lock or the back-off
  std::uint64_t write = 0;        ///< must be committed before the run is delivered or copied
  std::string holder = {};        ///< of the lock
  bool is_in_snapshot = false;    ///< the last snapshot has its stored form
  bool shares_worker = false;     ///< the holder handles other records at the same time
  std::int64_t delayed_at_ms = 0; ///< the start of the back-off

  bool is_dead() const { return state == record_state::rejected || state == record_state::exhausted; }
  bool was_postponed() const { return retries.postponed > 0; }
  /// The back-off after its latest failure.
  std::int64_t pause_ms(const metadata::share_config& config) const;
  /// For a transition that leaves the stored form as it is.
  void move_to(record_state next, int more_deliveries);
  friend bool operator==(const run_status&, const run_status&) = default;
};

/// Follows from the runs alone. A run is named by its end offset, and is in at most one of the first five sets.
struct run_index {
  std::set<offset> fresh;    ///< available, and never delivered
  std::set<offset> released; ///< available, and its latest delivery was released or has expired
  std::set<offset> due;      ///< available, and its latest delivery was postponed
  std::set<offset> dead;     ///< rejected or exhausted
  std::set<std::pair<std::int64_t, offset>> deadlines;      ///< acquired or delayed, by `due_ms`
  std::set<offset> changed;                                 ///< not in the snapshot
  std::set<std::pair<timestamp_ms, offset>> first_failures; ///< has a history, and is not dead
  std::set<std::pair<timestamp_ms, offset>> spent;          ///< unless it is dead, by its last failure
  std::int64_t due_spent_runs = 0;                          ///< are both in `due` and in `spent`

  // Numbers of offsets.
  std::int64_t finished = 0;
  std::int64_t awaiting_retry = 0; ///< available or delayed after a failed delivery
  std::int64_t failing = 0;        ///< in `first_failures`
  std::int64_t held_retries = 0;   ///< acquired, and postponed before
  std::int64_t held_others = 0;    ///< acquired, and never postponed

  friend bool operator==(const run_index&, const run_index&) = default;
};

/// The runs are not empty, and cover [start(), end()) without a gap.
class run_table {
public:
  struct run {
    offset first;
    run_status status;
  };
  using run_map = std::map<offset, run>; ///< by end offset

  explicit run_table(offset start) : start_(start), end_(start) {}

  offset start() const { return start_; }
  offset end() const { return end_; }
  const run_map& runs() const { return runs_; }
  const run_index& index() const { return index_; }
  /// The part from `from` on of the run that ends at `end`.
  offset_run part_of(offset end, offset from) const;

  /// Whether the record has been postponed after as many deliveries as the delivery limit.
  bool is_spent(const retry_history& history) const { return history.postponed >= delivery_limit_; }
  /// A change of the limit reads all runs.
  void set_delivery_limit(std::int64_t limit);
  /// The first offset that is neither finished nor spent, or end().
  offset find_first_unspent();

  /// Adds the run [end(), end).
  void append(offset end, const run_status& status);
  /// Calls `apply(status, size)` for each run within [first, end). Then it merges equal neighbors, and drops the
  /// finished runs at the start.
  template <class Change>
  void change(offset first, offset end, Change apply);
  /// Forgets the offsets from `end` on.
  void truncate(offset end);

  /// Aborts unless the runs and the index agree. It reads all runs.
  void check_invariants() const;

private:
  enum class tally : std::int8_t { remove = -1, add = 1 };

  void update(run_index& index, const run_map::value_type& entry, tally how) const;
  run_index build_index() const;
  void split(offset at);
  /// The run at `at` is not in the index.
  void merge_with_previous(run_map::iterator at);
  void drop_finished_start();

  offset start_;
  offset end_;
  run_map runs_;
  run_index index_;
  std::int64_t delivery_limit_ = metadata::share_config{}.delivery_limit;
  offset spent_below_{0}; ///< all lower offsets are finished or spent, and they stay so
};

template <class Change>
void run_table::change(offset first, offset end, Change apply) {
  split(first);
  split(end);
  // The last round only merges the run that begins at `end`.
  for (auto at = runs_.upper_bound(first); at != runs_.end() && at->second.first <= end; ++at) {
    update(index_, *at, tally::remove);
    if (at->first <= end)
      apply(at->second.status, static_cast<std::uint64_t>(at->first - at->second.first));
    merge_with_previous(at);
    update(index_, *at, tally::add);
  }
  drop_finished_start();
}

} // namespace troupe::share
