#include "actors/kafka/server/request_admission.hpp"

#include "runtime/base/clock.hpp"
#include "runtime/base/limits.hpp"

namespace troupe::kafka {

namespace {

constexpr std::size_t small_request_max_bytes = 64 * limits::kib;
constexpr std::size_t medium_request_max_bytes = 2 * limits::mib;
/// The operation, its messages and its response.
constexpr std::size_t request_overhead_bytes = limits::kib;
constexpr std::size_t progress_min_bytes = 64 * limits::kib;
constexpr std::int64_t progress_interval_ns = 500 * ns_per_ms;

/// A request starts with its two-byte API key, which is 0 for Produce.
bool may_be_produce(std::string_view start) { return start.substr(0, 2).find_first_not_of('\0') == start.npos; }

} // namespace

memory::byte_semaphore& request_memory::queue_for(std::size_t size_bytes) noexcept {
  if (size_bytes <= small_request_max_bytes)
    return small_;
  return size_bytes <= medium_request_max_bytes ? medium_ : large_;
}

void request_memory::set_paused(bool paused) {
  for (auto* queue : {&small_, &medium_, &large_})
    queue->set_paused(paused);
}

// Heartbeats, commits, fetches and metadata requests pass, so that an overloaded node keeps its groups stable.
bool request_admission::admit(std::size_t size_bytes, std::string_view start) {
  if (pool_ && !permit_ && (size_bytes > small_request_max_bytes || may_be_produce(start))) {
    reserved_bytes_ = size_bytes + request_overhead_bytes;
    missing_at_check_ = SIZE_MAX; // the first check only starts the measurement
    permit_ = pool_->queue_for(size_bytes).acquire(reserved_bytes_, wake_);
    is_waiting_ = permit_.was_queued();
  }
  return !is_waiting_;
}

memory::byte_semaphore::permit request_admission::finish() {
  if (permit_ && missing_at_check_ != SIZE_MAX)
    permit_.resize(reserved_bytes_);
  return std::exchange(permit_, {});
}

void request_admission::check_progress(std::size_t missing_bytes, std::int64_t now_ns) {
  if (!permit_ || is_waiting_ || now_ns < next_check_ns_)
    return;
  next_check_ns_ = now_ns + progress_interval_ns;
  auto arrived = std::exchange(missing_at_check_, missing_bytes) - missing_bytes;
  permit_.resize(arrived < progress_min_bytes ? reserved_bytes_ - missing_bytes : reserved_bytes_);
}

} // namespace troupe::kafka
