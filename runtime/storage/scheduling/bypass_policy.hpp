// Decides whether small batches bypass the journal. That halves the bytes written but takes more operations. A
// saturated disk gets a trial if the bytes for each partition predict a gain, and it continues while it wins. Pure.
#pragma once

#include <cstdint>

namespace troupe::storage {

/// What the journal and the flusher did in one interval.
struct disk_usage {
  std::int64_t duration_ns = 0;
  std::int64_t busy_ns = 0; ///< at least one of them was writing
  std::int64_t journal_writes = 0;
  std::int64_t journal_ns = 0;
  std::int64_t latency_ns = 0; ///< the fastest journal write so far
  std::uint64_t journaled_bytes = 0;
  std::uint64_t flushed_bytes = 0;
  std::uint64_t bypassed_bytes = 0; ///< part of flushed_bytes
  std::int64_t partitions = 0;      ///< the sum over the journal writes
};

class bypass_policy {
public:
  static constexpr std::int64_t interval_ns = 200'000'000;

  /// `usage` covers at least interval_ns.
  void observe(const disk_usage& usage);
  bool prefers_bypass() const noexcept { return trial_left_ns_ > 0; }

private:
  double journal_rate_ = 0; ///< before the trial
  std::int64_t trial_left_ns_ = 0;
  int losses_ = 0; ///< consecutive intervals in which bypassing did not win
  std::int64_t backoff_ns_ = 0;
  std::int64_t backoff_left_ns_ = 0;
};

} // namespace troupe::storage
