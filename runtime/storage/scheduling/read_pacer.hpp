// Spaces out a node's segment reads while it appends records. Unpaced, a replay from the page cache keeps every CPU
// busy, and each thread that handles a produce request first waits for the end of a time slice. Pure.
#pragma once

#include "runtime/base/clock.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace troupe::storage {

class read_pacer {
public:
  /// Reading, verifying and sending this much takes about a quarter of a CPU.
  static constexpr std::int64_t mb_per_s_per_cpu = 400;
  /// On top of that rate, so that consumers can catch up with fast producers.
  static constexpr std::int64_t bytes_per_appended_byte = 4;
  /// After the last append.
  static constexpr std::int64_t applies_ns = 100 * ns_per_ms;
  /// One very large batch must not stop all readers for long.
  static constexpr std::int64_t pause_max_ns = 50 * ns_per_ms;

  explicit read_pacer(std::size_t cpus) : mb_per_s_(mb_per_s_per_cpu * static_cast<std::int64_t>(cpus)) {}

  /// How long a reader pauses that has just loaded `size_bytes`. Appends show as growth of `unflushed_bytes`.
  std::int64_t pause_ns(std::int64_t now_ns, std::int64_t size_bytes, std::int64_t unflushed_bytes) {
    auto appended_bytes = unflushed_bytes - std::exchange(unflushed_bytes_, unflushed_bytes);
    auto is_recent = std::exchange(sampled_ns_, now_ns) > now_ns - applies_ns;
    if (appended_bytes > 0 && is_recent) {
      applies_until_ns_ = now_ns + applies_ns;
      free_at_ns_ -= duration_ns(bytes_per_appended_byte * appended_bytes);
    }
    if (now_ns >= applies_until_ns_)
      return 0;
    auto turn_ns = std::clamp(free_at_ns_, now_ns, now_ns + pause_max_ns);
    free_at_ns_ = turn_ns + duration_ns(size_bytes);
    return turn_ns - now_ns;
  }

private:
  std::int64_t duration_ns(std::int64_t size_bytes) const { return size_bytes * 1000 / mb_per_s_; }

  std::int64_t mb_per_s_;
  std::int64_t unflushed_bytes_ = 0;
  std::int64_t sampled_ns_ = INT64_MIN;
  std::int64_t applies_until_ns_ = INT64_MIN;
  std::int64_t free_at_ns_ = 0; ///< when the earlier reads are paid for
};

} // namespace troupe::storage
