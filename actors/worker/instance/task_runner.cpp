#include "actors/worker/instance/task_runner.hpp"

#include "actors/scheduler/blocking_pool.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/crash_guard.hpp"
#include "actors/worker/handler/handler_host.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/calls/call_ids.hpp"

#include <spdlog/spdlog.h>

#include <thread>

void troupe::attempt::sleep_for(std::chrono::milliseconds time) const {
  if (virtual_sleep_)
    *virtual_sleep_ += worker::bounded_delay(time);
  else
    std::this_thread::sleep_for(time);
}

namespace troupe::worker {

namespace {

/// Of one task in a process, including the attempts that have timed out and still hang.
constexpr int task_threads_max = 4'096;
/// The wall clock may be set meanwhile.
constexpr std::int64_t task_wait_max_ms = 60'000;
/// About what the schedule keeps in memory for each open call, besides its argument.
constexpr std::size_t scheduled_call_bytes = 1'000;

task_end run_task(const task_start& start) {
  task_end end{start.row_key, start.current.number()};
  try {
    end.text = start.task.run(start.argument, start.current);
    end.how = task_end::kind::returned;
  } catch (const call_refused& thrown) {
    end.text = thrown.what();
    end.how = task_end::kind::refused;
  } catch (const service_error& thrown) {
    end.text = thrown.what();
    end.failure = thrown.kind();
    end.delay_ms = bounded_delay(thrown.delay()).count();
  } catch (const retry_later& thrown) {
    end.failure = service_failure::overloaded;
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
    : self_(self), instance_(instance), state_(state), wake_(std::move(wake)), budget_(*instance.actor),
      schedule_(instance.actor->type.tasks(),
                [this](const std::string& task, double rate) {
                  return budget_.reserve_start(task, rate / instance_count(), timer_.now_ms());
                }),
      timer_(self, [this] { advance(); }) {}

double task_runner::instance_count() const {
  const auto image = instance_.image ? instance_.image() : nullptr;
  const auto* changelog = image && !instance_.actor->is_singleton() ? image->find_topic(instance_.changelog) : nullptr;
  return changelog != nullptr ? static_cast<double>(changelog->partitions.size()) : 1;
}

void task_runner::restore(state_store& stores) {
  auto& calls = stores.table(call_table);
  auto& retries = stores.table(call_retry_table);
  for (const auto& row_key : retries.sorted_keys())
    if (calls.find(row_key) == nullptr) // release 0.6.0 has ended or moved its call
      state_.new_outcomes.push_back({row_key});
  const auto row_keys = calls.sorted_keys();
  std::vector<std::string_view> ids;
  for (const auto& row_key : row_keys) {
    ids.push_back(split_sized(row_key).rest);
    state_.call_ids.sequence = std::max(state_.call_ids.sequence, sequence_of_call(ids.back()));
    const auto* retry = retries.find(row_key);
    if (const auto* row = calls.find(row_key))
      schedule_.restored(row_key, *row, retry != nullptr ? *retry : "");
    stores.accept(); // lets a store on disk drop the row from memory
  }
  schedule_.read_stores(stores);
  if (stores.has_table(result_table)) // later results must not overtake those that wait
    for (const auto& row_key : stores.table(result_table).sorted_keys())
      state_.call_ids.sequence = std::max(state_.call_ids.sequence, sequence_of_call(split_sized(row_key).rest));
  for (const auto position : instance_.history->crashes.judge_calls(ids))
    schedule_.give_up_crashing(row_keys[position]);
  instance_.history->status->update([this](instance_status& status) { schedule_.describe(status); });
}

void task_runner::note_change(std::string_view table, std::string_view row_key, std::optional<std::string_view> row) {
  if (table == call_table)
    changes_.emplace_back(row_key, row);
  else if (row)
    retries_.emplace_back(row_key, *row);
}

void task_runner::committed() {
  if (is_stopped_ || (changes_.empty() && !schedule_.has_calls()))
    return;
  schedule_.set_time(instance_.actor->wall_ms());
  for (const auto& [row_key, row] : std::exchange(changes_, {})) {
    schedule_.committed(row_key, row);
    if (!row)
      instance_.history->crashes.forget_call(split_sized(row_key).rest);
  }
  for (const auto& [row_key, row] : std::exchange(retries_, {}))
    schedule_.retry_committed(row_key, row);
  schedule_.read_stores(state_.stores);
  advance();
}

void task_runner::start() {
  if (!std::exchange(has_started_, true))
    advance();
}

void task_runner::drain(std::function<void()> done) {
  schedule_.drain();
  if (!has_started_ || schedule_.is_settled())
    return done();
  on_drained_ = std::move(done);
  advance();
}

void task_runner::finish() {
  if (on_drained_)
    spdlog::warn("actor {}: instance {} stops while attempts of its calls are in flight, so they will be repeated; "
                 "raise shutdown_timeout_ms to wait longer",
                 instance_.actor->definition.name, instance_.number);
  stop();
}

void task_runner::ended(const task_end& end) {
  auto& crashes = instance_.history->crashes;
  if (end.how == task_end::kind::crashed)
    return crashes.blame_call(split_sized(end.row_key).rest);
  crashes.forget_call(split_sized(end.row_key).rest);
  schedule_.ended(end, instance_.actor->wall_ms());
  advance();
}

void task_runner::advance() {
  if (!has_started_ || is_stopped_)
    return;
  const auto now_ms = instance_.actor->wall_ms();
  auto update_budget = [this] { return budget_.update(schedule_.has_calls(), schedule_.running()); };
  auto starts = schedule_.advance(now_ms, update_budget());
  limit_open_calls(update_budget().open_bytes);
  for (auto& start : starts)
    launch(std::move(start));
  if (const auto due_ms = schedule_.due_at_ms())
    timer_.set(timer_.now_ms() + std::min(*due_ms - now_ms, task_wait_max_ms));
  update_status();
  if (on_drained_ && schedule_.is_settled())
    std::exchange(on_drained_, {})();
  if (auto outcomes = schedule_.take_outcomes(); !outcomes.empty()) {
    std::ranges::move(outcomes, std::back_inserter(state_.new_outcomes));
    wake_();
  }
}

/// Calls that a failure holds up have a limit of their own, so that they do not keep out those of other keys. Each kind
/// gets half of the memory. The others have their arguments twice: in the store and in the schedule.
void task_runner::limit_open_calls(std::size_t memory_bytes) {
  const auto& actor = instance_.actor->definition;
  const auto half_bytes = memory_bytes / 2;
  const auto calls_max = half_bytes / scheduled_call_bytes;
  const auto& held_up = schedule_.held_up();
  state_.progress.open_calls_max = std::min(open_calls_max, calls_max) + std::min(held_up.calls, calls_max);
  state_.progress.open_calls_max_bytes = std::min(open_calls_max_bytes, half_bytes / 2)
                                         + std::min({held_up.bytes, static_cast<std::size_t>(actor.store_limit_bytes()),
                                                     state_.stores.backend() != nullptr ? SIZE_MAX : half_bytes});
}

void task_runner::update_status() {
  const auto before = std::exchange(missing_task_, schedule_.missing_task());
  const auto problem =
      missing_task_.empty()
          ? ""
          : "this program has no task '" + printable(missing_task_)
                + "', which open calls need before their deadlines: add it again, or run `troupe actor cancel`";
  if (missing_task_ != before && !problem.empty())
    spdlog::warn("actor {}: instance {}: {}", instance_.actor->definition.name, instance_.number, problem);
  instance_.history->status->update([&](instance_status& status) {
    schedule_.describe(status);
    if (!problem.empty())
      set_last_error(status, problem);
    if (!problem.empty() || !before.empty())
      status.needs_operator = !problem.empty();
  });
}

void task_runner::launch(task_start start) {
  if (!instance_.actor->has_own_threads) {
    const auto slept = start.current.virtual_sleep_ = std::make_shared<std::chrono::milliseconds>();
    auto deliver = [this, end = run_task(start)] { ended(end); };
    return supervision::run_after(self_, *slept, std::move(deliver));
  }
  if (*start.task.threads >= task_threads_max)
    return self_->send(self_, task_end{start.row_key, start.current.number(), task_end::kind::failed,
                                       std::to_string(task_threads_max) + " attempts have not returned"});
  ++*start.task.threads;
  run_blocking(self_->system(), [to = caf::actor{self_}, of = &state_, actor = instance_.actor->definition.name,
                                 start = std::move(start)] {
    const crash_guard guard{[&](const crash_report& report) {
      caf::anon_send(to, task_end{start.row_key, start.current.number(), task_end::kind::crashed});
      caf::anon_send(to, handler_crashed{.of = of, .report = report, .is_in_prepare = true});
      spdlog::error("actor {}: the task of call {} crashed the process with signal {}", actor, start.current.id(),
                    report->signal);
    }};
    caf::anon_send(to, run_task(start));
    --*start.task.threads;
  });
}

} // namespace troupe::worker
