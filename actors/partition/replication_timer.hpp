// The timer of a leader or follower role. Delayed messages cannot be cancelled, so outdated ones are ignored.
#pragma once

#include "actors/partition/partition_context.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace troupe {

class replication_timer {
public:
  explicit replication_timer(const partition_context& context) : context_(context) {}

  /// Does nothing if the timer is already set to fire by then.
  void arm(std::optional<std::int64_t> at_ms) {
    if (!at_ms || (at_ms_ && *at_ms_ <= *at_ms))
      return;
    at_ms_ = *at_ms;
    std::chrono::milliseconds wait{std::max<std::int64_t>(*at_ms - context_.now_ms(), 1)};
    context_.self->delayed_send(context_.self, wait, replication_alarm{*at_ms});
  }
  void cancel() { at_ms_.reset(); }
  /// Whether `message` is the current one. If so, the timer is no longer set.
  bool fire(const replication_alarm& message) {
    if (at_ms_ != message.at_ms)
      return false;
    cancel();
    return true;
  }

private:
  const partition_context& context_;
  std::optional<std::int64_t> at_ms_;
};

} // namespace troupe
