// Supervises one handler: sends it steps, times them out, and replaces it after a failure.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/worker/handler_host.hpp"
#include "actors/worker/status_table.hpp"
#include "runtime/worker/crash_tracker.hpp"
#include "runtime/worker/trial_gate.hpp"

namespace troupe::worker {

/// A thread cannot be killed. An instance fails for good when this many of its calls have not returned.
constexpr std::size_t stuck_calls_max = 8;

/// What outlives the restarts of an instance. Only one actor uses it at a time.
struct instance_history {
  instance_history(const metadata::actor_definition& definition, status_entry entry);

  /// Publishes a failure. No delay means that there is no restart.
  void note_failure(const std::string& why, std::optional<std::int64_t> delay_ms);

  status_entry status;
  failure_tracker failures;
  crash_tracker crashes;
  bool has_loaded_crashes = false;
  std::vector<std::weak_ptr<call_state>> stuck_calls;
  std::int64_t restart_delay_ms = 0;
  std::string exit_reason;                  ///< of an instance that terminated by itself
  errc failure_code = errc::invalid_record; ///< what a job returns if the instance has failed
};

struct handler_settings {
  handler_type type;
  call_settings calls;
  std::shared_ptr<instance_history> history;
  bool has_own_thread = true;
  std::shared_ptr<trial_gate> trials = std::make_shared<trial_gate>();
};

class handler_slot {
public:
  struct events {
    /// A new handler is running, or one of its timers may be due.
    std::function<void()> wake;
    /// The handler timed out or was killed. If it is busy, the call state is lost. fail() must follow.
    std::function<void(const handler_failure&)> lost;
  };

  handler_slot(caf::event_based_actor* self, supervision::supervisor& children, handler_settings settings, events tell);
  ~handler_slot() { interrupt(); }

  void start();
  bool is_running() const noexcept { return host_ != nullptr; }
  bool is_busy() const noexcept { return is_busy_; }
  /// Only while it is not busy.
  call_state& state() { return *state_; }
  /// Continues with empty stores and no outputs.
  void discard_state();

  /// Only while it is not busy. If a timer is due later, events::wake follows then.
  bool has_due_timer();
  void run(handler_step step);
  /// Call it for each handler_step that arrives. False if that is from a handler that was replaced.
  bool step_returned();
  /// False if a replaced handler has crashed. The current step then goes on until the process ends.
  bool is_current(const handler_crashed& crash) const { return is_busy_ && crash.of == state_.get(); }
  /// Ends the current step early.
  void interrupt() { state_->progress.should_yield = true; }

  /// Counts the failure and removes the handler. Returns whether the policy allows a restart; with `replace`, it
  /// follows.
  bool fail(const handler_failure& failure, bool replace);

  /// Whether work that may crash the process can start now. If not, the status says why, and events::wake follows.
  bool enter_trial(const std::string& why, bool is_certain);
  /// Lets the next trial start, if this one has. With `even_waiting`, also gives up its place in the queue.
  void leave_trial(bool even_waiting = false);

private:
  void watch(std::uint64_t progress, int checks);
  void time_out();
  void on_timer();

  caf::event_based_actor* self_;
  supervision::supervisor& children_;
  handler_settings settings_;
  events tell_;
  std::shared_ptr<call_state> state_;
  supervision::child_id id_ = 0;
  caf::actor host_;
  std::optional<client::named_partition> input_; ///< of the current step
  deadline_timer timer_{self_, [this] { on_timer(); }, [this] { return state_->monotonic_ms(); }};
  std::shared_ptr<trial_gate::ticket> ticket_;
  std::string trial_status_;
  std::uint64_t steps_ = 0;
  bool is_in_trial_ = false;
  bool is_polling_gate_ = false;
  bool is_busy_ = false;
  bool is_watched_ = false;
};

} // namespace troupe::worker
