// Judges the network path to another node by its lost connections and its retransmissions. Times are monotonic.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

namespace troupe::net {

/// Of one TCP connection so far. The counts wrap around.
struct segment_counts {
  std::uint32_t sent = 0;
  std::uint32_t lost = 0; ///< retransmitted, and not reported as duplicates
};

/// Zeros if the kernel does not count them.
segment_counts segment_counts_of(int descriptor);

class link_quality {
public:
  /// A connection begins. If the process is the same as before, the network has broken the previous one.
  void connected(bool is_same_process, std::int64_t now_ms);
  void observe(segment_counts counts, std::int64_t now_ms);
  /// For operators; empty if the link is good.
  std::string problem(std::int64_t now_ms) const;

private:
  std::deque<std::int64_t> reconnected_ms_;
  segment_counts last_;
  // Of the period that began at `period_ms_`.
  std::int64_t period_ms_ = 0;
  std::int64_t sent_ = 0;
  std::int64_t lost_ = 0;
  std::int64_t lossy_until_ms_ = 0;
};

} // namespace troupe::net
