// Finds out what is in segment files by reading them from the start to the end: when the checkpoint is lost, and for
// the offline check.
#pragma once

#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/log/log_types.hpp"
#include "runtime/storage/segment/segment_walk.hpp"
#include <troupe/error.hpp>

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::storage {

/// The partitions that have a directory, sorted.
result<std::vector<topic_partition>> list_partitions(file_system& fs, const std::string& directory);
/// A partition's segment files, sorted; none if it has no directory.
result<std::vector<segment_name>> list_segments(file_system& fs, const std::string& directory,
                                                const topic_partition& partition);

/// Sets `appended_at` of the segments from their files' modification times.
void read_append_times(const file_system& fs, const std::string& directory, const topic_partition& partition,
                       partition_checkpoint& state);

struct rebuilt_partition {
  partition_checkpoint state;
  std::vector<segment_name> leftovers; ///< segments that hold nothing that is not elsewhere
};

struct rebuild_options {
  /// An older checkpoint, or null: what it knows of deletions and of producers is not in the segments.
  const partition_checkpoint* old = nullptr;
  /// The first batch that the journal has; no_offset if it has none. From there on the journal is trusted, since the
  /// segments may never have been synced.
  offset journal_start = no_offset;
  /// Gets a sentence for everything that is damaged or missing.
  std::function<void(const std::string&)> report;
};

/// What was synced before a crash, and a checkpoint does not know yet.
struct unknown_batches {
  offset begin; ///< the checkpoint's end, or below it if the log starts within the first batch
  offset end;
  offset last_segment; ///< that holds some of them
  /// Set if the segments may be from an older snapshot than the journal: where they ended after each write. If they end
  /// before `end`, they may hold a torn or an abandoned write, so they count only up to the last write that fits.
  const std::map<offset, segments_end>* write_ends = nullptr;
};

/// Takes them into the checkpoint. `report` gets a sentence if some are damaged or missing. Errors are the files'.
result<void> extend_partition(file_system& fs, const std::string& directory, const topic_partition& partition,
                              const unknown_batches& what, partition_checkpoint& state,
                              const std::function<void(const std::string&)>& report);

/// What a partition's segments hold, as far as they are whole; synced on return.
result<rebuilt_partition> rebuild_partition(file_system& fs, const std::string& directory,
                                            const topic_partition& partition, const rebuild_options& options);

} // namespace troupe::storage
