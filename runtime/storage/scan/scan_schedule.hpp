// The order and the pace of a node's background scan. Pure; one step at a time.
//
// A pass reads every replica, in the order of topic ids, and continues where it was after a restart. Before it, at each
// start and once an hour, a quick round only looks for segment files that are missing or too short.
#pragma once

#include "runtime/storage/disk_orders.hpp"
#include "runtime/storage/scan/scan_state.hpp"

#include <deque>
#include <functional>

namespace troupe::storage {

struct scan_options {
  std::int64_t interval_ms = 0; ///< from the start of one pass to the start of the next
  std::int64_t bytes_per_second = 0;
};

struct scan_task {
  topic_partition partition;
  scan_range range;
  std::optional<offset_range> corrupt{}; ///< before the restart
};

class scan_schedule {
public:
  static constexpr std::int64_t file_round_interval_ms = 3'600'000;
  using replica_list = std::function<std::vector<topic_partition>()>;

  scan_schedule(scan_options options, scan_state saved, replica_list replicas)
      : options_(options), state_(std::move(saved)), replicas_(std::move(replicas)) {}

  /// The same task until done() or skip(); nothing if there is none before idle_ms() has passed.
  std::optional<scan_task> next(timestamp_ms now);
  /// Returns the pause that keeps the scan within its rate.
  std::int64_t done(const scan_progress& progress);
  /// Gives up the task's partition for this round or pass.
  void skip();
  std::int64_t idle_ms(timestamp_ms now) const;

  /// Its `corrupt` has what no task has handed on yet.
  const scan_state& state() const noexcept { return state_; }

private:
  std::deque<topic_partition> replicas_from(const topic_partition& first) const;
  std::optional<scan_task> next_of_pass(timestamp_ms now);

  scan_options options_;
  scan_state state_;
  replica_list replicas_;
  timestamp_ms file_round_at_ = no_timestamp;
  std::deque<topic_partition> file_round_;
  std::optional<std::deque<topic_partition>> pass_; ///< what is left of it
};

} // namespace troupe::storage
