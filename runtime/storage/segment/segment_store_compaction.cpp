// The part of the segment store that puts what compaction wrote in the place of what it was made from.
#include "runtime/storage/segment/flush_task.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_scan.hpp"
#include "runtime/storage/segment/segment_store.hpp"

namespace troupe::storage {

/// The index first, since nobody looks for one without its segment. Both were synced where they were written.
result<void> segment_store::name_compacted(const topic_partition& partition, segment_name name, flush_task& out) {
  auto& directory = options_.directory;
  out.directories.insert(partition_directory(directory, partition));
  auto indexed = fs_.rename(new_index_path(directory, partition, name), index_path(directory, partition, name));
  if (!indexed)
    return indexed;
  return fs_.rename(new_segment_path(directory, partition, name), segment_path(directory, partition, name));
}

/// A crash between name and checkpoint leaves a segment that nobody knows. All files that there are become garbage
/// here, of which the caller takes out what the partition consists of.
void segment_store::find_leftovers(const topic_partition& partition) {
  auto there = list_segments(fs_, options_.directory, partition);
  if (there)
    for (auto& name : *there)
      garbage_.insert({partition, name});
}

} // namespace troupe::storage
