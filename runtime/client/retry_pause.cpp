#include "runtime/client/retry_pause.hpp"

#include "runtime/base/backoff.hpp"

#include <algorithm>

namespace troupe::client {

namespace {

constexpr std::int64_t shortest_ms = 10;

} // namespace

std::int64_t retry_pause::next_ms(errc why) noexcept {
  switch (why) {
  // A new leader is a matter of milliseconds, and may not have heard of it yet when others have; so are replicas that
  // come back, for which the leader has waited.
  case errc::not_leader:
  case errc::fenced_leader_epoch:
  case errc::unknown_leader_epoch:
  case errc::offset_not_available:
  case errc::not_enough_replicas:
    return last_ms_ = next_backoff(last_ms_, std::min(shortest_ms, first_ms_), first_ms_);
  default:
    return last_ms_ = next_backoff(last_ms_, first_ms_, max_ms_);
  }
}

} // namespace troupe::client
