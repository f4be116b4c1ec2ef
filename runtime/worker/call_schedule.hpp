// Decides when the tasks of an instance's durable calls run, and what their attempts mean. Pure.
//
//     waiting -> queued for a free slot -> running -> reported -> (the outcome is committed) -> waiting, or gone
//
// An ordered call waits until those before it are gone, so that no failover can repeat one of them after it.
//
// It sees only committed rows, so no task runs for a call that may still be rolled back. Times are of the wall clock.
#pragma once

#include "runtime/worker/call_rows.hpp"
#include "runtime/worker/report.hpp"
#include "runtime/worker/task_slots.hpp"

#include <troupe/task.hpp>

#include <utility>

namespace troupe::worker {

struct task_start {
  std::string row_key;
  troupe::detail::task_definition task;
  std::string argument;
  attempt current;
};

struct task_end {
  enum class kind : std::uint8_t { returned, failed, refused, crashed };

  std::string row_key{};
  std::int64_t attempt_number = 0;
  kind how = kind::failed;
  std::string text{};        ///< the result or the error
  std::int64_t delay_ms = 0; ///< that the task has asked for
};

class call_schedule {
public:
  explicit call_schedule(troupe::detail::task_table tasks) : tasks_(std::move(tasks)) {}

  /// A call of an earlier run of the instance, which may have started its task.
  void restored(const std::string& row_key, std::string_view row);
  void committed(const std::string& row_key, const std::optional<std::string>& row);
  void ended(const task_end& end, std::int64_t now_ms);

  /// Fails a call whose task has crashed too many processes.
  void give_up_crashing(const std::string& row_key) {
    if (const auto call = calls_.find(row_key); call != calls_.end())
      give_up(*call, call_failure::crashed, {});
  }
  /// No further attempt starts.
  void drain() { is_draining_ = true; }
  /// Whether no attempt is running, and all outcomes are committed.
  bool is_settled() const noexcept { return unsettled_ == 0; }

  /// The attempts to start now. Each is answered with ended(), unless it hangs.
  std::vector<task_start> advance(std::int64_t now_ms);
  /// To be stored, in this order.
  std::vector<call_outcome> take_outcomes() { return std::exchange(outcomes_, {}); }
  /// When to call advance() even without an event.
  std::optional<std::int64_t> due_at_ms() const;
  /// Also adds the calls that have expired since the last time.
  void describe(instance_status& status);
  /// A task of an open call that this program does not have; empty: none.
  std::string missing_task() const;

private:
  enum class stage : std::uint8_t { waiting, queued, running, reported, finished, gone };
  struct tracked_call {
    open_call row{};
    stage now = stage::gone;
    std::int64_t due_ms = 0; ///< when its stage ends by itself
    int starts = 0;          ///< that may have reached the service
  };
  using entry = std::pair<const std::string, tracked_call>;
  using timed_keys = std::set<std::pair<std::int64_t, std::string>>;

  /// The row key of the first ordered call with the same key as this one; null: none.
  const std::string* first_ordered(const std::string& row_key) const;
  void remove(entry& call);
  void enter(entry& call, stage next, std::int64_t until_ms = INT64_MAX);
  void on_due(entry& call, std::int64_t now_ms);
  void retry(entry& call, const std::string& why, std::int64_t now_ms, std::int64_t delay_ms = 0);
  void give_up(entry& call, call_failure reason, const std::string& detail);

  troupe::detail::task_table tasks_;
  std::map<std::string, tracked_call> calls_;
  std::map<std::string, task_slots> slots_; ///< by task
  timed_keys due_;
  timed_keys by_age_;
  timed_keys failing_; ///< by age
  std::set<std::string> ordered_;
  std::vector<call_outcome> outcomes_;
  std::int64_t unsettled_ = 0;
  std::uint64_t expired_ = 0;
  bool is_draining_ = false;
};

} // namespace troupe::worker
