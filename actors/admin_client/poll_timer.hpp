// The pauses and the timeout of a loop that polls.
#pragma once

#include <cstdint>

namespace troupe {

class admin_client;

class poll_timer {
public:
  /// Uses the client's clock, which a simulation replaces, or the system's if `admin` is null.
  poll_timer(const admin_client* admin, std::int64_t timeout_ms);
  /// With the client's own timeout.
  explicit poll_timer(const admin_client& admin);

  std::int64_t elapsed_ms() const { return now_ms() - started_ms_; }
  bool has_expired() const { return elapsed_ms() >= timeout_ms_; }
  /// For a timeout that counts from the last progress.
  void restart() { started_ms_ = now_ms(); }
  /// Pauses for `interval_ms`, or until the timeout if that comes first. False, at once, if it has already passed.
  bool pause(std::int64_t interval_ms) const;

private:
  std::int64_t now_ms() const;

  const admin_client* admin_;
  std::int64_t timeout_ms_;
  std::int64_t started_ms_;
};

} // namespace troupe
