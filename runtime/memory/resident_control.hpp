// Keeps the resident set within the budget. The pools cannot count metadata, actors and what the allocator retains, so
// this core compares the real size with a target, and decides when to trim the heap and how much the logs may hold.
#pragma once

#include "runtime/memory/memory_plan.hpp"

#include <cstdint>
#include <optional>

namespace troupe::memory {

struct memory_sample {
  std::int64_t now_ms = 0;
  std::int64_t resident_bytes = 0;
  std::int64_t log_bytes = 0;                   ///< cached and unflushed batches
  std::optional<std::int64_t> spare_bytes = {}; ///< read_spare_bytes(), if it was read for this sample
};

class resident_control {
public:
  explicit resident_control(const memory_plan& plan)
      : plan_(plan), target_bytes_(highest_target()), log_limit_bytes_(plan.log_bytes) {}

  /// True: return the heap's free pages to the system, then call trimmed() with a new sample.
  bool observe(const memory_sample& sample);
  void trimmed(const memory_sample& sample);

  std::int64_t log_limit_bytes() const noexcept { return log_limit_bytes_; }
  /// When the next sample is due.
  std::int64_t interval_ms() const noexcept;

private:
  std::int64_t highest_target() const noexcept { return plan_.budget_bytes / 4 * 3; }

  memory_plan plan_;
  std::int64_t target_bytes_;
  std::int64_t log_limit_bytes_;
  memory_sample latest_;
  memory_sample after_trim_;
  std::int64_t active_at_ms_ = 0;
};

} // namespace troupe::memory
