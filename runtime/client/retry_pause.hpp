// How long a client waits before it tries again. Pure.
#pragma once

#include <troupe/error.hpp>

#include <cstdint>

namespace troupe::client {

/// The pauses between the tries at one partition: each twice as long as the one before.
class retry_pause {
public:
  /// `first_ms` is Kafka's retry.backoff.ms, `max_ms` its retry.backoff.max.ms.
  retry_pause(std::int64_t first_ms, std::int64_t max_ms) noexcept : first_ms_(first_ms), max_ms_(max_ms) {}

  /// The next one, behind this error. Where the leader has changed or too few replicas are in sync it grows from a few
  /// milliseconds up to `first_ms`.
  std::int64_t next_ms(errc why) noexcept;
  /// Whatever failed is over, or somebody else is asked from now on.
  void reset() noexcept { last_ms_ = 0; }

private:
  std::int64_t first_ms_;
  std::int64_t max_ms_;
  std::int64_t last_ms_ = 0;
};

} // namespace troupe::client
