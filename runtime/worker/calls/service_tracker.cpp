#include "runtime/worker/calls/service_tracker.hpp"

#include <utility>

namespace troupe::worker {

void service_tracker::succeeded(call_history& call, std::int64_t now_ms) {
  // A result that comes after its timeout shows that the service works, but counts as a slow one.
  const auto ticket = call.attempt ? *call.attempt : window_.start(now_ms - options_.timeout.count(), true);
  call.attempt.reset();
  accepted_at_ms_ = std::max(accepted_at_ms_, ticket.started_ms);
  window_.succeeded(ticket, now_ms);
}

void service_tracker::abandon(call_history& call) {
  if (std::exchange(call.attempt, {}))
    window_.abandoned();
}

std::optional<std::int64_t> service_tracker::failed(call_history& call, std::optional<service_failure> kind,
                                                    std::int64_t now_ms, std::int64_t delay_ms) {
  using enum service_failure;
  const auto ticket = std::exchange(call.attempt, {}).value();
  const auto grace_ms = options_.grace.count();
  auto left_ms = INT64_MAX;
  if (kind == denied || kind == not_found) {
    // The long grace is for wrong credentials, with which no other call succeeds.
    const auto is_short = kind == not_found || (call.denied_until_ms && accepted_at_ms_ > call.denied_at_ms);
    left_ms = std::min({grace_ms, is_short ? options_.short_grace.count() : INT64_MAX,
                        call.denied_until_ms.value_or(INT64_MAX) - now_ms});
    call.denied_until_ms = now_ms + left_ms;
    call.denied_at_ms = now_ms;
  } else if (kind == conflict || kind == permanent) {
    left_ms = kind == conflict && call.unanswered_at_ms ? grace_ms - (now_ms - *call.unanswered_at_ms) : 0;
  } else {
    call.denied_until_ms.reset();
  }
  const auto is_unanswered = !kind || kind == no_response;
  if (is_unanswered)
    call.unanswered_at_ms = now_ms;
  if (left_ms <= 0 || kind == conflict || kind == not_found)
    window_.refused(ticket);
  else
    window_.failed(ticket,
                   is_unanswered        ? adaptive_window::failure::no_response
                   : kind == overloaded ? adaptive_window::failure::overload
                                        : adaptive_window::failure::error,
                   now_ms, delay_ms);
  return left_ms > 0 ? std::optional{left_ms} : std::nullopt;
}

} // namespace troupe::worker
