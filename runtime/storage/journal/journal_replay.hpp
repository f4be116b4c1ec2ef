// What the journal says of one partition, gathered while it is replayed.
#pragma once

#include "runtime/storage/journal/journal.hpp"
#include "runtime/storage/log/log_types.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// Segments that the checkpoint may not know yet.
struct flushed_segments {
  offset end; ///< everything below is in them, synced
  offset last_segment;
  std::map<offset, segments_end> write_ends{}; ///< where the segments ended after each write, by the next offset
};

class journal_tail {
public:
  /// The next entry. `flushed_end`: what lies below is in segments, by the checkpoint, and not kept here. False if the
  /// batch is not what its frame says: it is skipped.
  bool add(const journal_entry& entry, offset flushed_end);
  /// All below `end` turned out to be in segments.
  void drop_below(offset end);

  const std::vector<tail_batch>& batches() const noexcept { return batches_; }
  /// Puts it behind what the checkpoint says. A sentence for a person if records are missing there.
  std::optional<std::string> complete(const topic_partition& name, recovered_partition& found);
  /// Before complete(), for a journal that may be older or newer than the checkpoint. Drops the batches if a truncation
  /// between the two has replaced them, or the end of the segments. Returns whether there were such batches.
  bool drop_other_history(const partition_checkpoint& stored);

  const std::optional<flushed_segments>& flushed() const noexcept { return flushed_; }
  /// Where the batch begins that goes on behind `end`; `end` if there is none. The log may start within a batch.
  offset begin_of_batch_at(offset end) const noexcept;

private:
  std::vector<tail_batch> batches_; ///< by offset
  std::optional<flushed_segments> flushed_;
  std::optional<offset> cut_;                         ///< by the newest entry: to there
  leader_epoch last_flushed_epoch_ = no_leader_epoch; ///< of the last record of the segments, if the journal has it
};

/// For a person: that the entry's batch was skipped.
std::string damaged_batch_sentence(const journal_entry& entry);

} // namespace troupe::storage
