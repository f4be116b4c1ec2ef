#include "actors/worker/handler_slot.hpp"

#include "actors/supervision/tree.hpp"

#include <troupe/blocking.hpp>

#include <spdlog/spdlog.h>
#include <sys/resource.h>

namespace troupe::worker {

namespace {

/// Counting checks instead of time keeps a suspended process from blaming its handlers.
constexpr int checks_per_handler_timeout = 8;
constexpr int stuck_thread_niceness = 19;
constexpr std::chrono::milliseconds trial_poll_interval{100};

failure_policy failure_policy_of(const metadata::actor_definition& actor) {
  return {actor.restart == metadata::actor_restart::never ? 0 : actor.max_restarts,
          actor.dead_letter_topic.empty() ? 0 : actor.max_attempts, actor.restart_backoff_ms,
          actor.restart_backoff_max_ms, actor.is_queue()};
}

} // namespace

instance_history::instance_history(const metadata::actor_definition& definition, status_entry entry)
    : status(std::move(entry)), failures(failure_policy_of(definition)),
      crashes({definition.max_attempts, !definition.dead_letter_topic.empty(), definition.restart_epoch}) {}

void instance_history::note_failure(const std::string& why, std::optional<std::int64_t> delay_ms) {
  restart_delay_ms = delay_ms.value_or(0);
  status->update([&](instance_status& now) {
    now.state = delay_ms ? instance_state::restarting : instance_state::failed;
    now.restarts += delay_ms.has_value();
    now.last_error = why;
  });
}

handler_slot::handler_slot(caf::event_based_actor* self, supervision::supervisor& children, handler_settings settings,
                           events tell)
    : self_(self), children_(children), settings_(std::move(settings)), tell_(std::move(tell)),
      state_(std::make_shared<call_state>(settings_.calls)) {}

void handler_slot::start() {
  auto spawn = [this]() -> result<caf::actor> {
    host_ = spawn_handler_host(self_->system(), {settings_.type, state_, caf::actor{self_}, settings_.has_own_thread});
    supervision::run_after(self_, {}, tell_.wake);
    return host_;
  };
  auto on_failure = [this](const std::string& why) {
    if (std::exchange(host_, {})) // else fail() has killed it
      tell_.lost({.error = "the handler was terminated: " + why});
  };
  const auto& calls = settings_.calls;
  id_ = children_.add(supervision::tree::actor_handler,
                      {.instance = calls.definition.name + "-" + std::to_string(calls.instance),
                       .start = spawn,
                       .on_failure = on_failure,
                       .backoff_ms = [this] { return settings_.history->restart_delay_ms; }});
}

void handler_slot::discard_state() {
  interrupt();
  state_ = std::make_shared<call_state>(settings_.calls);
}

bool handler_slot::has_due_timer() {
  auto due_ms = state_->timers.next_due_ms();
  if (!due_ms)
    return false;
  auto wait_ms = *due_ms - state_->monotonic_ms();
  if (wait_ms > 0)
    timer_.set(due_ms);
  return wait_ms <= 0;
}

void handler_slot::on_timer() {
  interrupt();
  tell_.wake();
}

void handler_slot::run(handler_step step) {
  is_busy_ = true;
  ++steps_;
  state_->progress.should_yield = false;
  input_.reset();
  if (step.cursor) {
    input_ = step.cursor->input();
    state_->progress.record_offset = step.cursor->position().next.value();
  }
  if (!std::exchange(is_watched_, true))
    watch(steps_ + state_->progress.calls, 0);
  self_->send(host_, std::move(step));
}

bool handler_slot::step_returned() { return self_->current_sender() == host_ && std::exchange(is_busy_, false); }

void handler_slot::watch(std::uint64_t progress, int checks) {
  auto interval_ms = (settings_.calls.definition.handler_timeout_ms - 1) / checks_per_handler_timeout + 1;
  supervision::run_after(self_, std::chrono::milliseconds{interval_ms}, [this, progress, checks] {
    auto now = steps_ + state_->progress.calls;
    auto stalled = now == progress ? checks + 1 : 0;
    is_watched_ = is_busy_ && stalled < checks_per_handler_timeout;
    if (is_watched_)
      watch(now, stalled);
    else if (is_busy_)
      time_out();
  });
}

void handler_slot::time_out() {
  if (auto thread = state_->progress.thread.load(); thread != 0) {
    ::setpriority(PRIO_PROCESS, static_cast<id_t>(thread), stuck_thread_niceness); // it may be spinning
    settings_.history->stuck_calls.push_back(state_);
  }
  tell_.lost({"the handler did not return within handler_timeout_ms ("
                  + std::to_string(settings_.calls.definition.handler_timeout_ms) + ")",
              input_, state_->progress.record_offset});
}

bool handler_slot::fail(const handler_failure& failure, bool replace) {
  auto& history = *settings_.history;
  auto why = failure.to_string();
  auto delay_ms = history.failures.failed(failure, state_->monotonic_ms());
  std::erase_if(history.stuck_calls, [](const auto& call) { return call.expired(); });
  if (history.stuck_calls.size() >= stuck_calls_max) {
    delay_ms.reset();
    why += "; " + std::to_string(stuck_calls_max) + " calls still hold their threads: restart the process";
  }
  history.note_failure(why, delay_ms);
  if (failure.input && !settings_.calls.definition.is_queue())
    history.status->update([&](instance_status& status) {
      status.blocked_at = record_id{failure.input->topic, failure.input->partition.value(), failure.record_offset};
    });
  is_busy_ = false;
  auto host = std::exchange(host_, {});
  if (!delay_ms || !replace)
    children_.remove(id_);
  else if (host)
    children_.kill(id_, why);
  return delay_ms.has_value();
}

bool handler_slot::enter_trial(const std::string& why, bool is_certain) {
  if (is_in_trial_)
    return true;
  auto now_ms = client::monotonic_ms(self_->system()); // the worker's clock
  if (!ticket_)
    ticket_ = settings_.trials->queue(is_certain, now_ms);
  auto entered = settings_.trials->enter(*ticket_, now_ms);
  is_in_trial_ = entered.has_value();
  if (auto text = why + "; " + (entered ? "trying again" : entered.error().detail); text != trial_status_) {
    trial_status_ = text;
    spdlog::warn("actor {}: instance {}: {}", settings_.calls.definition.name, settings_.calls.instance, text);
    settings_.history->status->update([&](instance_status& status) {
      status.last_error = text;
      status.needs_operator = !entered && entered.error() != errc::busy;
    });
  }
  if (!is_in_trial_ && !std::exchange(is_polling_gate_, true))
    supervision::run_after(self_, trial_poll_interval, [this] {
      is_polling_gate_ = false;
      tell_.wake();
    });
  return is_in_trial_;
}

void handler_slot::leave_trial(bool even_waiting) {
  if (!ticket_ || (!std::exchange(is_in_trial_, false) && !even_waiting))
    return;
  ticket_ = nullptr;
  trial_status_.clear();
  settings_.history->status->update([](instance_status& status) { status.needs_operator = false; });
}

} // namespace troupe::worker
