#include "runtime/memory/resident_control.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::memory {

namespace {

constexpr std::int64_t idle_after_ms = 30'000;
constexpr std::int64_t trim_again_ms = 1'000;
/// Memory that has become free shows only after a trim, so a reduced cache needs one to grow again.
constexpr std::int64_t probe_interval_ms = 10'000;
constexpr auto idle_retained_max_bytes = static_cast<std::int64_t>(32 * limits::mib);
/// The fastest growth that sampling is meant to follow: 2 GB/s.
constexpr std::int64_t growth_bytes_per_ms = 2'000'000;

std::int64_t overhead_of(const memory_sample& sample) { return sample.resident_bytes - sample.log_bytes; }

} // namespace

// Trimmed pages cost a fault when they are used again, so a busy node trims only to stay within its budget.
bool resident_control::observe(const memory_sample& sample) {
  if (sample.log_bytes != latest_.log_bytes || sample.resident_bytes > latest_.resident_bytes)
    active_at_ms_ = sample.now_ms;
  latest_ = sample;
  if (sample.spare_bytes)
    target_bytes_ =
        std::clamp<std::int64_t>((sample.resident_bytes + *sample.spare_bytes) / 11 * 10, 0, highest_target());
  if (auto room = target_bytes_ - sample.resident_bytes; room > 0)
    log_limit_bytes_ = std::clamp(sample.log_bytes + room / 2, log_limit_bytes_, plan_.log_bytes);
  auto since_trim_ms = sample.now_ms - after_trim_.now_ms;
  auto retained = overhead_of(sample) - overhead_of(after_trim_);
  if (sample.resident_bytes > target_bytes_ + target_bytes_ / 10)
    return since_trim_ms >= trim_again_ms
           || std::max(retained, sample.resident_bytes - after_trim_.resident_bytes) > plan_.budget_bytes / 32;
  if (log_limit_bytes_ < plan_.log_bytes && sample.resident_bytes > target_bytes_ - target_bytes_ / 10)
    return since_trim_ms >= probe_interval_ms;
  return sample.now_ms - active_at_ms_ >= idle_after_ms && retained > idle_retained_max_bytes;
}

void resident_control::trimmed(const memory_sample& sample) {
  latest_ = after_trim_ = sample;
  if (sample.resident_bytes > target_bytes_)
    log_limit_bytes_ = std::clamp<std::int64_t>(target_bytes_ - overhead_of(sample), 0, log_limit_bytes_);
}

std::int64_t resident_control::interval_ms() const noexcept {
  auto shortest_ms = latest_.now_ms - active_at_ms_ >= idle_after_ms ? 50 : 10;
  return std::clamp<std::int64_t>((target_bytes_ - latest_.resident_bytes) / growth_bytes_per_ms, shortest_ms, 500);
}

} // namespace troupe::memory
