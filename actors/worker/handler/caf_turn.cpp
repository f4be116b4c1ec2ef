#include "actors/worker/handler/caf_turn.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

void reject_late_use(const call_state& state) {
  if (!state.progress.has_late_use.exchange(true))
    spdlog::error("actor {}: instance {}: {}", state.settings.definition.name, state.settings.instance, late_use_error);
  throw std::logic_error{std::string{late_use_error}};
}

void caf_turn::respond(caf::message response) {
  const std::lock_guard lock{mutex_};
  response_ = std::move(response);
  end_if_complete();
}

void caf_turn::hold() {
  const std::lock_guard lock{mutex_};
  ++holds_;
}

void caf_turn::release(const caf::error& failure) {
  if (failure)
    return fail(failure);
  const std::lock_guard lock{mutex_};
  --holds_;
  end_if_complete();
}

void caf_turn::end_if_complete() {
  if (response_ && (holds_ == 0 || is_start_ || response_->match_elements<caf::error>()) && is_open_.exchange(false))
    std::exchange(on_end_, {})(std::exchange(*response_, {}));
}

} // namespace troupe::worker
