// Runs the tasks of an instance's durable calls as a call_schedule decides. Part of the instance's state.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/worker/any_thread/call_budget.hpp"
#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "runtime/worker/calls/call_schedule.hpp"

namespace troupe::worker {

class task_runner {
public:
  /// `self` passes each task_end to ended(). `wake` is called when the call state has new outcomes.
  task_runner(caf::event_based_actor* self, const instance_settings& instance, call_state& state,
              std::function<void()> wake);

  void restore(state_store& stores);
  /// A change of a table of calls that is about to be committed.
  void note_change(std::string_view table, std::string_view row_key, std::optional<std::string_view> row);
  /// It reads the stores, so no step may be running.
  void committed();
  /// No task starts before the handler has, or after stop().
  void start();
  void stop() { is_stopped_ = true; }
  /// Starts no further attempt. Calls `done` once the outcomes of the running ones are committed.
  void drain(std::function<void()> done);
  /// As stop(), with a warning if drain() is still waiting.
  void finish();
  void ended(const task_end& end);

private:
  void advance();
  void launch(task_start start);
  void update_status();
  /// Of the whole actor.
  double instance_count() const;
  /// Tells context::call() how many calls may be open.
  void limit_open_calls(std::size_t memory_bytes);

  caf::event_based_actor* self_;
  const instance_settings& instance_;
  call_state& state_; ///< valid until stop()
  std::function<void()> wake_;
  call_budget_share budget_;
  call_schedule schedule_;
  deadline_timer timer_;
  std::vector<std::pair<std::string, std::optional<std::string>>> changes_;
  std::vector<std::pair<std::string, std::string>> retries_;
  std::function<void()> on_drained_;
  std::string missing_task_; ///< as last shown in the status
  bool has_started_ = false;
  bool is_stopped_ = false;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::task_end)
