#include "actors/scheduler/deadline_timer.hpp"

#include "actors/scheduler/actor_callback.hpp"

#include <algorithm>
#include <limits>
#include <vector>

namespace troupe {

namespace {

constexpr auto never_ms = std::numeric_limits<std::int64_t>::max();
/// A delayed message keeps the memory of a terminated actor allocated.
constexpr std::int64_t wakeup_delay_max_ms = 60'000;

} // namespace

// CAF cannot cancel a delayed message, so a new one is sent only if none is pending that arrives in time.
struct deadline_timer::state {
  std::int64_t now_ms() const {
    return clock ? clock() : self->clock().now().time_since_epoch() / std::chrono::milliseconds{1};
  }

  void request_wakeup() {
    if (due_ms == never_ms || (!pending_ms.empty() && pending_ms.back() <= due_ms))
      return;
    auto from_ms = now_ms();
    auto at_ms = std::min(due_ms, from_ms + wakeup_delay_max_ms);
    pending_ms.push_back(at_ms);
    actor_callback{self, handler}.call_after(std::chrono::milliseconds{at_ms > from_ms ? at_ms - from_ms : 1}, at_ms);
  }

  void on_wakeup(std::int64_t at_ms) {
    std::erase(pending_ms, at_ms);
    if (due_ms > at_ms)
      return request_wakeup();
    due_ms = never_ms;
    on_due();
  }

  caf::scheduled_actor* self = nullptr;
  std::function<void()> on_due;
  std::function<std::int64_t()> clock;
  caf::behavior handler; ///< shared by all wake-ups, so that each allocates only its message
  std::int64_t due_ms = never_ms;
  std::vector<std::int64_t> pending_ms; ///< latest first
};

deadline_timer::deadline_timer(caf::scheduled_actor* self, std::function<void()> on_due,
                               std::function<std::int64_t()> now_ms)
    : state_(std::make_shared<state>()) {
  state_->self = self;
  state_->on_due = std::move(on_due);
  state_->clock = std::move(now_ms);
}

std::int64_t deadline_timer::now_ms() const { return state_->now_ms(); }

void deadline_timer::set(std::optional<std::int64_t> at_ms) {
  if (!at_ms || *at_ms >= state_->due_ms)
    return;
  if (!state_->handler)
    state_->handler = caf::behavior{[weak = std::weak_ptr{state_}](std::int64_t woken_at_ms) {
      if (auto alive = weak.lock())
        alive->on_wakeup(woken_at_ms);
    }};
  state_->due_ms = *at_ms;
  state_->request_wakeup();
}

void deadline_timer::cancel() { state_->due_ms = never_ms; }

} // namespace troupe
