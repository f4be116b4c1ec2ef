#include "runtime/storage/scheduling/background_window.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr std::int64_t window_applies_ns = 100 * ns_per_ms;
/// Background I/O may add this much to a journal write, or double its time on a slower disk.
constexpr std::int64_t tolerated_delay_ns = 2 * ns_per_ms;

/// A disk serves one window for each journal write, so this paces the flushes at one and a half times the journal's
/// rate. With much more, each group would wait longer than the last one, and so be larger too.
std::uint64_t paced_bytes(std::uint64_t group_bytes) { return group_bytes + group_bytes / 2; }

} // namespace

void background_window::journal_written(std::int64_t begin_ns, std::int64_t end_ns, std::uint64_t batch_bytes,
                                        load background) {
  if (batch_bytes == 0) // it records bypass writes, whose producers wait for the flusher
    return;
  applies_until_ns_ = end_ns + window_applies_ns;
  group_bytes_ = batch_bytes;
  auto took_ns = end_ns - begin_ns;
  if (background == load::idle) {
    baseline_ns_ = baseline_ns_ == 0 ? took_ns : std::min(took_ns, baseline_ns_ + baseline_ns_ / 16);
    return;
  }
  baseline_ns_ = std::min(baseline_ns_, took_ns);
  if (took_ns > baseline_ns_ + std::max(baseline_ns_, tolerated_delay_ns))
    size_bytes_ = std::max(min_bytes, size_bytes_ - size_bytes_ / 4);
  else if (background == load::throttled && size_bytes_ >= paced_bytes(batch_bytes))
    size_bytes_ = std::min(max_bytes, size_bytes_ + size_bytes_ / 32);
}

std::uint64_t background_window::size_bytes(std::int64_t now_ns) const {
  if (is_journal_filling_ || now_ns >= applies_until_ns_)
    return max_bytes;
  return whole_blocks(std::clamp(paced_bytes(group_bytes_), size_bytes_, max_bytes));
}

} // namespace troupe::storage
