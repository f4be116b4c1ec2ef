// What the disk actors of a node count: journal, flusher, reader. Only the readers' numbers have several writers.
#pragma once

#include "actors/interface/disk_wait.hpp"
#include "actors/storage/cache_budget.hpp"
#include "runtime/metrics/registry.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe {

struct storage_metrics {
  disk_wait_ptr wait = std::make_shared<disk_wait>();

  // --- the disk actor ---
  metrics::counter journal_writes;
  metrics::counter journal_bytes;
  metrics::duration_histogram journal_write_duration; ///< until it is durable
  metrics::counter journal_full;                      ///< writes that found no room
  metrics::gauge journal_files;                       ///< that hold what is in no segment yet
  metrics::gauge journal_files_limit;
  metrics::gauge journal_file_bytes; ///< the size of each

  // --- the flusher ---
  metrics::counter flushes;
  metrics::counter flushed_bytes;
  metrics::counter flush_failures;
  metrics::counter removed_segments; ///< by retention or compaction
  metrics::counter checkpoints;
  metrics::duration_histogram flush_duration; ///< of all orders that share a sync

  // --- the reader ---
  metrics::counter segment_reads;
  metrics::counter segment_read_bytes;
  metrics::counter segment_read_failures;

  // --- the log cleaner ---
  metrics::counter compactions;
  metrics::counter compaction_read_bytes;
  metrics::counter compaction_written_bytes;
  metrics::counter compacted_records; ///< that it removed

  // --- set once, when the node starts ---
  metrics::gauge recovery_replayed_batches;
  metrics::gauge recovery_replayed_bytes;
  metrics::gauge recovery_duration_ns;

  metrics::counter bypassed_bytes; ///< by the flusher
  /// Is told of every journal write and flush.
  storage::io_scheduler_ptr scheduler = std::make_shared<storage::io_scheduler>();
  /// Held by the reader that loads a batch over limits::batch_max_bytes.
  std::shared_ptr<std::mutex> large_read = std::make_shared<std::mutex>();
  /// Called by the disk actor or the flusher before it ends with that error.
  std::function<void(const error&)> on_fatal_error = [](const error&) {};
  /// Of the node's extra data directories; collect() adds them.
  std::vector<std::shared_ptr<const storage_metrics>> others = {};
  metrics::gauge checkpoint_bytes; ///< by the flusher
  /// Set by the disk actor for segment_store::forget_removals().
  std::atomic<std::uint64_t> released_removal{0};

  void collect(const cache_budget& cache, metrics::sink& to) const;
};

using storage_metrics_ptr = std::shared_ptr<storage_metrics>;

} // namespace troupe
