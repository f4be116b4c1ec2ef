#include "actors/admin_client/poll_timer.hpp"

#include "runtime/base/clock.hpp"

#include <troupe/admin.hpp>
#include <troupe/blocking.hpp>

#include <thread>

namespace troupe {

poll_timer::poll_timer(const admin_client* admin, std::int64_t timeout_ms)
    : admin_(admin), timeout_ms_(timeout_ms), started_ms_(now_ms()) {}

poll_timer::poll_timer(const admin_client& admin) : poll_timer(&admin, admin.options().timeout_ms) {}

std::int64_t poll_timer::now_ms() const {
  return admin_ != nullptr ? client::monotonic_ms(admin_->access().system())
                           : system_clock{}.monotonic_ns() / ns_per_ms;
}

bool poll_timer::pause(std::int64_t interval_ms) const {
  const auto left_ms = timeout_ms_ - elapsed_ms();
  if (left_ms <= 0)
    return false;
  const std::chrono::milliseconds time{std::min(interval_ms, left_ms)};
  admin_ != nullptr ? client::sleep_for(admin_->access(), time) : std::this_thread::sleep_for(time);
  return true;
}

} // namespace troupe
