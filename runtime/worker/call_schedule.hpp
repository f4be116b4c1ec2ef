// Decides when the tasks of an instance's durable calls run, and what their attempts mean. Pure.
//
//     waiting -> queued for a free slot -> running -> reported -> (the outcome is committed) -> waiting, or gone
//
// It sees only committed rows, so no task runs for a call that may still be rolled back. Times are of the wall clock.
#pragma once

#include "runtime/worker/call_rows.hpp"
#include "runtime/worker/report.hpp"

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
  enum class kind : std::uint8_t { returned, failed, refused };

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

  /// The attempts to start now. Each is answered with ended(), unless it hangs.
  std::vector<task_start> advance(std::int64_t now_ms);
  /// To be stored, in this order.
  std::vector<call_outcome> take_outcomes() { return std::exchange(outcomes_, {}); }
  /// When to call advance() even without an event.
  std::optional<std::int64_t> due_at_ms() const;
  void describe(instance_status& status) const;

private:
  enum class stage : std::uint8_t { waiting, queued, running, reported, finished };
  struct tracked_call {
    open_call row{};
    stage now = stage::reported;
    std::int64_t due_ms = 0; ///< when its stage ends by itself
    int starts = 0;          ///< that may have reached the service
  };
  using entry = std::pair<const std::string, tracked_call>;
  using timed_keys = std::set<std::pair<std::int64_t, std::string>>;
  struct task_slots {
    timed_keys queued;
    int running = 0;
  };

  void enter(entry& call, stage next, std::int64_t until_ms = INT64_MAX);
  void on_due(entry& call, std::int64_t now_ms);
  void retry(entry& call, const std::string& why, std::int64_t now_ms, std::int64_t delay_ms = 0);
  void give_up(entry& call, const std::string& why);

  troupe::detail::task_table tasks_;
  std::map<std::string, tracked_call> calls_;
  std::map<std::string, task_slots> slots_; ///< by task
  timed_keys due_;
  timed_keys by_age_;
  std::vector<call_outcome> outcomes_;
};

} // namespace troupe::worker
