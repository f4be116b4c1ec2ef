#include "actors/worker/task_runner.hpp"

#include "actors/scheduler/blocking_pool.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// Of one task in a process, including the attempts that have timed out and still hang.
constexpr int task_threads_max = 4'096;
/// The wall clock may be set meanwhile.
constexpr std::int64_t task_wait_max_ms = 60'000;

task_end run_task(const task_start& start) {
  task_end end{start.row_key, start.current.number()};
  try {
    end.text = start.task.run(start.argument, start.current);
    end.how = task_end::kind::returned;
  } catch (const call_refused& thrown) {
    end.text = thrown.what();
    end.how = task_end::kind::refused;
  } catch (const retry_later& thrown) {
    end.text = thrown.what();
    end.delay_ms = bounded_delay(thrown.delay()).count();
  } catch (const std::exception& thrown) {
    end.text = thrown.what();
  } catch (...) {
    end.text = "the task threw an exception that is not a std::exception";
  }
  return end;
}

} // namespace

task_runner::task_runner(caf::event_based_actor* self, const instance_settings& instance, call_state& state,
                         std::function<void()> wake)
    : self_(self), instance_(instance), state_(state), wake_(std::move(wake)), schedule_(instance.actor->type.tasks()),
      timer_(self, [this] { advance(); }) {}

void task_runner::restore(state_store& stores) {
  for (auto& calls = stores.table(call_table); const auto& row_key : calls.sorted_keys())
    if (const auto* row = calls.find(row_key))
      schedule_.restored(row_key, *row);
}

void task_runner::note_change(std::string_view row_key, std::optional<std::string_view> row) {
  changes_.emplace_back(row_key, row);
}

void task_runner::committed() {
  if (changes_.empty())
    return;
  for (const auto& [row_key, row] : std::exchange(changes_, {}))
    schedule_.committed(row_key, row);
  advance();
}

void task_runner::start() {
  if (!std::exchange(has_started_, true))
    advance();
}

void task_runner::ended(const task_end& end) {
  schedule_.ended(end, instance_.actor->wall_ms());
  advance();
}

void task_runner::advance() {
  if (!has_started_ || is_stopped_)
    return;
  const auto now_ms = instance_.actor->wall_ms();
  for (auto& start : schedule_.advance(now_ms))
    launch(std::move(start));
  if (const auto due_ms = schedule_.due_at_ms())
    timer_.set(timer_.now_ms() + std::min(*due_ms - now_ms, task_wait_max_ms));
  instance_.history->status->update([this](instance_status& status) { schedule_.describe(status); });
  if (auto outcomes = schedule_.take_outcomes(); !outcomes.empty()) {
    std::ranges::move(outcomes, std::back_inserter(state_.new_outcomes));
    wake_();
  }
}

void task_runner::launch(task_start start) {
  if (!instance_.actor->has_own_threads)
    return self_->send(self_, run_task(start));
  if (*start.task.threads >= task_threads_max)
    return self_->send(self_, task_end{start.row_key, start.current.number(), task_end::kind::failed,
                                       std::to_string(task_threads_max) + " attempts have not returned"});
  ++*start.task.threads;
  run_blocking(self_->system(), [to = caf::actor{self_}, of = &state_, actor = instance_.actor->definition.name,
                                 start = std::move(start)] {
    const crash_guard guard{[&](const crash_report& report) {
      caf::anon_send(to, handler_crashed{.of = of, .report = report, .is_in_prepare = true});
      spdlog::error("actor {}: the task of call {} crashed the process with signal {}", actor, start.current.id(),
                    report->signal);
    }};
    caf::anon_send(to, run_task(start));
    --*start.task.threads;
  });
}

} // namespace troupe::worker
