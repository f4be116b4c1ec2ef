// How many bytes of background I/O may be in flight. A journal write queues behind them, so the window shrinks when
// journal writes get slow and grows while they stay fast. Pure.
#pragma once

#include "runtime/base/limits.hpp"

#include <cstdint>
#include <limits>

namespace troupe::storage {

class background_window {
public:
  static constexpr std::uint64_t min_bytes = 256 * limits::kib;
  static constexpr std::uint64_t max_bytes = 64 * limits::mib;

  /// What background I/O did during a journal write.
  enum class load : std::uint8_t { idle, running, throttled };

  void journal_written(std::int64_t begin_ns, std::int64_t end_ns, std::uint64_t batch_bytes, load background);
  void set_journal_filling(bool is_filling) noexcept { is_journal_filling_ = is_filling; }
  /// Whole blocks; max_bytes if the journal is filling up or has not written batches lately.
  std::uint64_t size_bytes(std::int64_t now_ns) const;

private:
  std::uint64_t size_bytes_ = min_bytes;
  std::uint64_t group_bytes_ = 0; ///< of the last journal write
  std::int64_t baseline_ns_ = 0;  ///< a journal write without competition; 0: not known
  std::int64_t applies_until_ns_ = std::numeric_limits<std::int64_t>::min();
  bool is_journal_filling_ = false;
};

} // namespace troupe::storage
