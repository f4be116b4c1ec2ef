// Write caching for one replica: holds its permit, and tells when its cached batches are to be synced. It exists only
// while the replica caches, and afterwards until those batches are durable.
#pragma once

#include "actors/partition/partition_context.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/storage/log/sync_window.hpp"

#include <functional>
#include <optional>

namespace troupe {

class write_cache {
public:
  /// Whether the replica may cache now. If so, it has the permit that a write_cache then owns.
  static bool acquire(const partition_context& context);

  /// `sync` is called when the oldest batch has waited long enough. It must call sync_requested().
  write_cache(const partition_context& context, std::function<void()> sync);
  write_cache(const write_cache&) = delete;
  write_cache& operator=(const write_cache&) = delete;
  ~write_cache();

  /// Starts or continues to take batches, with the topic's current limits.
  void open(const storage::partition_log& log);
  void close() { is_open_ = false; }
  bool is_open() const { return is_open_; }

  /// Returns whether a sync is due at once. For `exposed_ms`, see storage::sync_window.
  [[nodiscard]] bool add(const storage::batch_facts& facts, std::size_t size_bytes,
                         std::optional<std::int64_t> exposed_ms);
  void sync_requested() { window_.sync_requested(); }
  void synced(offset end) { window_.synced(end); }
  const storage::sync_window& window() const { return window_; }

private:
  /// Sets the timer unless it is.
  bool is_sync_due();

  const partition_context& context_;
  storage::sync_window window_{{}};
  deadline_timer timer_;
  bool is_open_ = false;
};

} // namespace troupe
