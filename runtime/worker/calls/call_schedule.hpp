// Decides when the tasks of an instance's durable calls run, and what their attempts mean. Pure.
//
//     waiting -> queued for a free slot -> running -> reported -> (the outcome is committed) -> waiting, or gone
//
// An ordered call waits until those before it are gone, so that no failover can repeat one of them after it.
// Meanwhile, only the stores have its argument.
//
// It sees only committed rows, so no task runs for a call that may still be rolled back. Times are of the wall clock.
#pragma once

#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/calls/ordered_calls.hpp"
#include "runtime/worker/calls/probe_order.hpp"
#include "runtime/worker/calls/service_tracker.hpp"
#include "runtime/worker/calls/task_slots.hpp"
#include "runtime/worker/placement/report.hpp"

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
  std::optional<service_failure> failure{};
};

/// An instance's part of the node's budgets.
struct call_limits {
  std::size_t attempts = SIZE_MAX;
  std::size_t in_flight_bytes = SIZE_MAX; ///< of running attempts, and of results that are not yet delivered
  std::size_t open_bytes = SIZE_MAX;      ///< the memory of all open calls
};

class call_schedule {
public:
  /// Takes the next start of a task with a rate, and returns how many milliseconds it must wait.
  using start_reserver = std::function<std::int64_t(const std::string& task, double rate)>;

  explicit call_schedule(troupe::detail::task_table tasks, start_reserver reserve_start = {})
      : tasks_(std::move(tasks)), reserve_start_(std::move(reserve_start)) {}

  /// A call of an earlier run of the instance, which may have started its task.
  void restored(const std::string& row_key, std::string_view row, std::string_view retry_row = {});
  /// Before the rows of a commit, which count as known from this time.
  void set_time(std::int64_t now_ms);
  void committed(const std::string& row_key, const std::optional<std::string>& row);
  void retry_committed(const std::string& row_key, std::string_view retry_row);
  /// After the rows of a commit or a restore. The stores must hold only committed state.
  void read_stores(state_store& stores);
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
  std::vector<task_start> advance(std::int64_t now_ms, const call_limits& limits = {});
  /// To be stored, in this order. A failed probe waits to share a commit while other calls go before its retry.
  std::vector<call_outcome> take_outcomes();
  /// When to call advance() even without an event.
  std::optional<std::int64_t> due_at_ms() const;
  /// Also adds the calls that have expired since the last time.
  void describe(instance_status& status);
  /// A task of an open call that this program does not have; empty: none.
  std::string missing_task() const;
  bool has_calls() const noexcept { return !calls_.empty(); }
  std::size_t running() const noexcept { return running_; }
  /// The ordered calls of the keys that a failure has held up.
  const call_backlog& held_up() const noexcept { return ordered_.held_up(); }

private:
  enum class stage : std::uint8_t { waiting, queued, running, reported, finished, gone };
  struct task_state {
    explicit task_state(const task_options& given) : options(given), service(given) {}

    task_options options;
    service_tracker service;
    task_slots slots;
    probe_order probes;
    std::optional<std::int64_t> reserved_start_ms; ///< by the rate
    std::string last_error;
  };
  struct tracked_call {
    task_state* task = nullptr;
    open_call row{};
    stage now = stage::gone;
    std::int64_t due_ms = 0; ///< when its stage ends by itself
    int starts = 0;          ///< that may have reached the service
    bool has_argument = true;
    std::uint64_t serial = 0;
    std::size_t size_bytes = 0;
    std::size_t result_bytes = 0;
    service_tracker::call_history history{};
  };
  using entry = std::pair<const std::string, tracked_call>;
  using timed_keys = std::set<std::pair<std::int64_t, std::string>>;

  entry& add(const std::string& row_key, open_call row);
  void await_attempt(entry& call);
  void remove(entry& call);
  void enter(entry& call, stage next, std::int64_t until_ms = INT64_MAX);
  bool is_within(const call_limits& limits) const;
  std::optional<std::string> next_to_start(const std::string& name, task_state& task, const call_limits& limits);
  void on_due(entry& call, std::int64_t now_ms);
  void retry(entry& call, const std::string& why, std::int64_t now_ms, std::int64_t delay_ms = 0,
             std::int64_t backoff_max_ms = INT64_MAX);
  void give_up(entry& call, call_failure reason, const std::string& detail);
  void finish(entry& call, call_outcome outcome);

  troupe::detail::task_table tasks_;
  start_reserver reserve_start_;
  std::map<std::string, tracked_call> calls_;
  std::map<std::string, task_state> states_; ///< by task
  timed_keys due_;
  timed_keys by_age_;
  timed_keys failing_; ///< by age
  ordered_calls ordered_;
  std::vector<std::string> next_in_order_; ///< row keys whose turn has come since read_stores()
  std::vector<call_outcome> outcomes_;
  std::int64_t outcomes_due_ms_ = INT64_MAX; ///< as steady_ms_
  std::optional<std::int64_t> wall_ms_;
  std::int64_t steady_ms_ = 0; ///< follows the wall clock, but never back
  std::optional<std::int64_t> next_start_ms_;
  std::uint64_t serials_ = 0;
  std::size_t running_ = 0;
  std::size_t running_bytes_ = 0;
  std::size_t mean_result_bytes_ = 0;
  std::size_t uncommitted_result_bytes_ = 0;
  std::size_t stored_result_bytes_ = 0;
  std::int64_t unsettled_ = 0;
  std::uint64_t expired_ = 0;
  bool is_draining_ = false;
};

} // namespace troupe::worker
