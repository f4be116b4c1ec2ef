#include "runtime/worker/calls/service_tracker.hpp"

#include <utility>

namespace troupe::worker {

service_tracker::service_tracker(const task_options& options)
    : options_(options), window_({.size_max = options.concurrency, .timeout_ms = options.timeout.count()}) {}

void service_tracker::succeeded(call_history& call, std::int64_t now_ms) {
  denying_since_ms_.reset();
  // A result that comes after its timeout shows that the service works, but counts as a slow one.
  if (const auto ticket = std::exchange(call.attempt, {}))
    window_.succeeded(*ticket, call.record, now_ms);
  else
    window_.succeeded(window_.start(now_ms - options_.timeout.count()), call.record, now_ms);
}

void service_tracker::abandon(call_history& call) {
  if (const auto ticket = std::exchange(call.attempt, {}))
    window_.abandoned(*ticket);
}

bool service_tracker::is_final(const call_history& call, std::optional<service_failure> kind,
                               std::int64_t now_ms) const {
  auto is_over = [&](std::optional<std::int64_t> since_ms) {
    return since_ms && now_ms - *since_ms >= options_.grace.count();
  };
  if (kind == service_failure::conflict)
    return !call.unanswered_at_ms || is_over(call.unanswered_at_ms);
  if (kind == service_failure::denied)
    return (is_over(denying_since_ms_) && is_over(call.known_since_ms))
           || (is_over(call.denied_since_ms) && !window_.is_paused());
  return kind == service_failure::permanent;
}

bool service_tracker::failed(call_history& call, std::optional<service_failure> kind, std::int64_t now_ms,
                             std::int64_t delay_ms) {
  using enum service_failure;
  const auto ticket = std::exchange(call.attempt, {}).value();
  if (const auto ends = is_final(call, kind, now_ms); ends || kind == conflict) {
    window_.refused(ticket);
    return !ends;
  }
  // The task's own client times out at about the same moment as its attempt.
  const auto has_timed_out = 20 * (now_ms - ticket.started_ms) >= 19 * options_.timeout.count();
  const auto signal = has_timed_out                               ? adaptive_window::failure::timeout
                      : kind == overloaded || kind == no_response ? adaptive_window::failure::overload
                                                                  : adaptive_window::failure::error;
  const auto is_first_failure = call.record.failed_after == 0;
  const auto is_at_fault = window_.failed(ticket, call.record, signal, now_ms, delay_ms);
  if (kind == denied) {
    const auto is_repeat = std::exchange(call.denied_since_ms, call.denied_since_ms.value_or(now_ms)).has_value();
    denying_since_ms_ = denying_since_ms_.value_or(now_ms);
    return !is_repeat || !is_at_fault;
  }
  if (!kind || kind == no_response)
    call.unanswered_at_ms = now_ms;
  // A record that always fails in this way does not show that the service has changed.
  if (std::exchange(call.denied_since_ms, {}) || is_first_failure)
    denying_since_ms_.reset();
  return true;
}

} // namespace troupe::worker
