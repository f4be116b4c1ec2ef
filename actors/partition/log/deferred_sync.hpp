// Lets a replica acknowledge batches before they are durable, and tells when they are to be synced. A plain topic has
// none.
#pragma once

#include "runtime/storage/log/partition_log.hpp"
#include "runtime/storage/log/sync_window.hpp"

#include <optional>

namespace troupe {

class deferred_sync {
public:
  virtual ~deferred_sync() = default;

  /// Starts or continues to take batches, with the topic's current limits.
  virtual void open(const storage::partition_log& log) = 0;
  void close() { is_open_ = false; }
  bool is_open() const { return is_open_; }

  /// Begins to save a batch that `log` is about to get from the death of the process. False if it must be synced
  /// instead.
  virtual bool keep(const storage::partition_log& log, const bytes& batch, const storage::batch_facts& facts) = 0;
  /// Notes which batches have been saved since. Returns whether there were any.
  virtual bool take_kept() { return false; }
  /// The first offset that is neither saved nor durable, and so must not be acknowledged.
  virtual offset kept_end() const { return offset{INT64_MAX}; }
  /// For a batch that an earlier actor has kept.
  void restore(const storage::tail_batch& batch, std::int64_t now_ms) {
    window_.restore(batch.facts.base, batch.facts.end(), batch.data.size(), now_ms);
  }
  /// Returns whether a sync is due at once. For `exposed_ms`, see storage::sync_window.
  [[nodiscard]] virtual bool add(const storage::batch_facts& facts, std::size_t size_bytes,
                                 std::optional<std::int64_t> exposed_ms) = 0;
  void sync_requested() { window_.sync_requested(); }
  virtual void synced(offset end) { window_.synced(end); }
  const storage::sync_window& window() const { return window_; }

protected:
  storage::sync_window window_{{}};
  bool is_open_ = false;
};

} // namespace troupe
