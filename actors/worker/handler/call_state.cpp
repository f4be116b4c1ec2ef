#include "actors/worker/handler/call_state.hpp"

#include "actors/worker/handler/instance_time.hpp"
#include "runtime/worker/asks/requests.hpp"
#include "runtime/worker/calls/call_rows.hpp"

namespace troupe::worker {

context::timer_id timer_queue::add(std::int64_t due_ms, std::int64_t period_ms, context::timer_action action) {
  timers_.emplace(++last_id_, timer{due_ms, period_ms, std::make_shared<context::timer_action>(std::move(action))});
  schedule_.emplace(due_ms, last_id_);
  return last_id_;
}

void timer_queue::cancel(context::timer_id id) {
  if (auto found = timers_.extract(id))
    schedule_.erase({found.mapped().due_ms, id});
}

std::optional<std::int64_t> timer_queue::next_due_ms() const {
  return schedule_.empty() ? std::nullopt : std::optional{schedule_.begin()->first};
}

std::optional<std::int64_t> timer_queue::last_due_ms() const {
  return schedule_.empty() ? std::nullopt : std::optional{schedule_.rbegin()->first};
}

std::shared_ptr<context::timer_action> timer_queue::pop(std::int64_t now_ms) {
  if (schedule_.empty() || schedule_.begin()->first > now_ms)
    return nullptr;
  auto id = schedule_.extract(schedule_.begin()).value().second;
  auto& due = timers_.at(id);
  auto action = due.action;
  if (due.period_ms == 0) {
    timers_.erase(id);
  } else {
    due.due_ms += ((now_ms - due.due_ms) / due.period_ms + 1) * due.period_ms;
    schedule_.emplace(due.due_ms, id);
  }
  return action;
}

call_state::call_state(call_settings given)
    : settings(std::move(given)), stores(static_cast<std::size_t>(settings.definition.store_limit_bytes())),
      time_(std::make_shared<instance_time>(stores)) {}

const clock_port& call_state::clock() const {
  static const system_clock real_time;
  return settings.clock ? *settings.clock : real_time;
}

std::string call_state::record_name() const {
  if (progress.timer != 0)
    return "call " + std::string{record->header(call_header).value_or("")};
  if (has_come_back)
    return settings.definition.inputs.back() + "-" + std::to_string(settings.instance) + " offset "
           + std::to_string(progress.record_offset);
  const auto topic = is_from_replay_topic ? std::string_view{settings.replay_topic} : record->topic();
  return std::string{topic} + "-" + std::to_string(record->partition()) + " offset " + std::to_string(record->offset());
}

diagnostic call_state::quoting(std::string summary, std::string text) const {
  if (!settings.actors)
    return {std::move(text)};
  return {std::move(summary), std::move(text)};
}

void call_state::warn_once(diagnostic text) {
  if (!std::exchange(has_warned, true))
    warning = std::move(text);
}

watermark& call_state::event_time() { return time_->event_time; }

void call_state::end_call() {
  record = nullptr;
  stored_record = nullptr;
  record_time_ms.reset();
  timer_due_ms.reset();
  key.reset();
  stored_cause.reset();
  idempotent_key.clear();
  deferred.clear();
  awaited_until_ms = 0;
  reply.clear();
  has_replied = false;
  is_migrating = false;
  follows_commit = false;
  is_replay = false;
  lateness.reset();
  deletes_entity = false;
  time_->call = {};
  progress.timer.store(0, std::memory_order_relaxed);
  progress.is_ask.store(false, std::memory_order_relaxed);
}

void call_state::accept() {
  if (deletes_entity && key) {
    time_->tables.unschedule_all(*key);
    abandon_results(stores, *key);
    if (const auto count = deletions_of(stores, *key))
      store_deletions(stores, *key, *count + 1, wall_ms());
  }
  stores.accept();
  outputs.accept();
  reached_ms = tentative_reached_ms;
  late_records += std::exchange(tentative_late_records, 0);
  end_call();
  if (!tentative_commits.empty())
    for (auto& [input, position] : std::exchange(tentative_commits, {}))
      manual_commits[input] = position;
}

void call_state::roll_back() {
  stores.roll_back();
  outputs.roll_back();
  tentative_reached_ms = reached_ms;
  window_floors.clear();
  tentative_late_records = 0;
  end_call();
  tentative_commits.clear();
  wants_stop = false;
}

} // namespace troupe::worker
