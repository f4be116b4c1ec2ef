// Tells the health_monitor that the writers of a data directory find no space.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace troupe {

/// Times are nanoseconds of the actors' clock.
struct disk_wait {
  /// Since when the journal has had no room; 0: it has. Such a disk answers at once: what is on it can still be read.
  std::atomic<std::int64_t> full_since_ns{0};
  /// Since when writes are refused because batches that cannot be flushed fill their memory; 0: they are not.
  std::atomic<std::int64_t> unflushable_since_ns{0};
  /// Set by the flusher, and cleared by the health_monitor.
  std::atomic<bool> flush_was_refused{false};

  /// Since when writes find no room, for either reason; 0: they do.
  std::int64_t no_room_since_ns() const noexcept {
    auto journal_ns = full_since_ns.load();
    return journal_ns != 0 ? journal_ns : unflushable_since_ns.load();
  }
};

using disk_wait_ptr = std::shared_ptr<disk_wait>;

} // namespace troupe
