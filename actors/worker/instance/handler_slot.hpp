// Supervises one handler: sends it steps, times them out, and replaces it after a failure.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/worker/handler/handler_host.hpp"
#include "runtime/worker/failures/instance_history.hpp"
#include "runtime/worker/failures/trial_gate.hpp"
#include "runtime/worker/instance/due_timers.hpp"
#include "runtime/worker/instance/step_effects.hpp"

namespace troupe::worker {

std::shared_ptr<instance_history> make_history(const metadata::actor_definition& definition, status_entry entry);

class progress_tracker;
struct instance_settings;

struct handler_settings {
  handler_type type;
  call_settings calls;
  std::shared_ptr<instance_history> history;
  bool has_own_thread = true;
  std::shared_ptr<trial_gate> trials = std::make_shared<trial_gate>();
  progress_tracker* progress = nullptr; ///< outlives the slot; null: time waits for no input
};

handler_settings handler_settings_of(const instance_settings& instance);

class handler_slot {
public:
  struct events {
    /// A new handler is running, or one of its timers may be due.
    std::function<void()> wake;
    /// The handler timed out or was killed. If it is busy, the call state is lost. drop() must follow.
    std::function<void(const handler_failure&)> lost;
  };

  handler_slot(caf::event_based_actor* self, supervision::supervisor& children, handler_settings settings, events tell);
  ~handler_slot() { release_state(); }

  void start();
  bool is_running() const noexcept { return host_ != nullptr; }
  /// Only while it is not busy.
  call_state& state() { return *state_; }

  /// Only while it is not busy. Hands the progress to the watermark and the timers first. If a timer is due later,
  /// events::wake follows then.
  due_timers update_timers();
  void run(handler_step step);
  void prepare(effect::prepare records) { prepared_->add(std::move(records)); }
  /// Call it for each handler_step that arrives, to complete its results. False if its handler was replaced.
  bool step_returned(handler_step& step);
  /// False if a replaced handler has crashed. The current step then goes on until the process ends.
  bool is_current(const handler_crashed& crash) const {
    return (is_busy_ || crash.is_in_prepare) && crash.of == state_.get();
  }
  /// After each event, also during a step.
  void poll_progress();
  /// Ends the current step early.
  void interrupt();

  void drop(const effect::drop_handler& how);

private:
  void create_state();
  void release_state();
  void watch(std::uint64_t progress, int checks);
  /// 0: there is none.
  void show_slow_call(std::int64_t running_ms);
  /// False if the wait for prepare(), over all the steps that have yielded, has timed out.
  bool note_wait(const handler_step& step);
  std::optional<client::named_partition> current_input() const;
  std::size_t waiting_keys() const;
  void time_out();
  void on_timer();

  caf::event_based_actor* self_;
  supervision::supervisor& children_;
  handler_settings settings_;
  events tell_;
  std::shared_ptr<call_state> state_;
  std::shared_ptr<prepare_pool> prepared_; ///< null if the handler has no prepare(), or no threads for it
  supervision::child_id id_ = 0;
  caf::actor host_;
  std::optional<client::named_partition> input_; ///< of the current step
  step_slices slices_;                           ///< likewise
  deadline_timer timer_{self_, [this] { on_timer(); }, [this] { return state_->monotonic_ms(); }};
  std::uint64_t steps_ = 0;
  std::size_t shown_waiting_keys_ = 0; ///< only a step corrects the status, also if the rows that waited are gone
  std::optional<steady_instant> awaits_prepare_since_;
  bool is_busy_ = false;
  bool is_watched_ = false;
  bool shows_slow_call_ = false;
};

} // namespace troupe::worker
