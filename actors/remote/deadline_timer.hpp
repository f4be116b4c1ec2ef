// Wakes an actor at the earliest of its deadlines.
#pragma once

#include "actors/supervision/supervisor.hpp"
#include <troupe/blocking.hpp>

#include <algorithm>
#include <set>

namespace troupe::remote {

/// CAF cannot cancel a timer, so a new one is set only if none is due before it. `on_due` may therefore run early, and
/// must set the next deadline again. A member of the actor's state.
class deadline_timer {
public:
  deadline_timer(caf::scheduled_actor* self, std::function<void()> on_due) : self_(self), on_due_(std::move(on_due)) {}

  std::int64_t now_ms() const { return client::monotonic_ms(self_->home_system()); }

  void set(std::optional<std::int64_t> at_ms) {
    if (!at_ms || (!pending_ms_.empty() && *pending_ms_.begin() <= *at_ms))
      return;
    pending_ms_.insert(*at_ms);
    std::chrono::milliseconds delay{std::max<std::int64_t>(*at_ms - now_ms(), 1)};
    supervision::run_after(self_, delay, [this, at_ms] {
      pending_ms_.erase(*at_ms);
      on_due_();
    });
  }

private:
  caf::scheduled_actor* self_;
  std::function<void()> on_due_;
  std::set<std::int64_t> pending_ms_;
};

} // namespace troupe::remote
