// The descriptions of a partition's durable part: they come from the partition log, are kept by the segment store
// and its checkpoint, and come back at recovery.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/types.hpp"
#include "runtime/storage/log/batch_facts.hpp"
#include "runtime/storage/log/producer_state.hpp"
#include "runtime/storage/log/transaction_index.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

namespace troupe::storage {

/// A timestamp and the batch (its base offset) that has it as its maximum.
struct timestamp_position {
  timestamp_ms timestamp = no_timestamp;
  offset batch = no_offset;

  friend bool operator==(const timestamp_position&, const timestamp_position&) = default;
};

/// Of batches that rotted: a search by time may not step over them.
constexpr timestamp_ms unknown_timestamp{std::numeric_limits<std::int64_t>::max()};
/// The maximum of a segment that was corrupt when it was scanned. Finding the real one takes a read of the segment.
constexpr timestamp_position unknown_max_timestamp{unknown_timestamp, no_offset};

/// Names a segment's file. Compaction writes anew what segments hold, into a file of the next revision.
struct segment_name {
  offset base; ///< of its first batch
  std::uint32_t revision = 0;

  segment_name(offset from = {}, std::uint32_t number = 0) noexcept : base(from), revision(number) {}
  auto operator<=>(const segment_name&) const noexcept = default;
};

/// One segment file, as far as it is synced. It ends where the next one, or the unflushed part, begins.
struct segment_info {
  offset base;                  ///< of its first batch
  std::uint64_t size_bytes = 0; ///< what is behind that in the file is padding or was never acknowledged as flushed
  timestamp_ms first_timestamp = no_timestamp; ///< the first batch's max timestamp
  timestamp_position max_timestamp;
  std::uint32_t revision = 0;
  /// When the last batch was appended. Not in the checkpoint: recovery uses the file's modification time.
  timestamp_ms appended_at = no_timestamp;

  segment_name name() const noexcept { return {base, revision}; }
  bool has_max_timestamp() const noexcept {
    return max_timestamp.timestamp > no_timestamp && max_timestamp != unknown_max_timestamp;
  }
  /// The time that retention.ms and min.compaction.lag.ms count from; no_timestamp if it is not known.
  timestamp_ms newest_time() const noexcept { return has_max_timestamp() ? max_timestamp.timestamp : appended_at; }

  /// Compares the fields that the checkpoint stores.
  friend bool operator==(const segment_info& a, const segment_info& b) {
    return a.name() == b.name() && a.size_bytes == b.size_bytes && a.first_timestamp == b.first_timestamp
           && a.max_timestamp == b.max_timestamp;
  }
};

/// Where a partition's segments end: the last one, and how long it is.
struct segments_end {
  offset base;
  std::uint64_t size_bytes = 0;

  friend bool operator==(const segments_end&, const segments_end&) = default;
};

/// The offset at which a leader epoch began.
struct epoch_start {
  leader_epoch epoch;
  offset start;

  friend bool operator==(const epoch_start&, const epoch_start&) = default;
};

/// Everything below `end` had been compacted by that time.
struct compaction_mark {
  offset end;
  timestamp_ms at;

  friend bool operator==(const compaction_mark&, const compaction_mark&) = default;
};

/// Everything that is known of a partition's flushed part: true once the segments that it names are synced.
struct partition_checkpoint {
  offset log_start{0};
  offset flushed_end{0};                  ///< everything below is in `segments`
  offset settled{0};                      ///< so much of it is committed for sure
  std::vector<segment_info> segments;     ///< by base offset; the last one is written to
  std::vector<epoch_start> epochs;        ///< ascending in both; what began below flushed_end
  std::vector<producer_memory> producers; ///< as of flushed_end
  std::vector<compaction_mark> compacted; ///< ascending in both
  transaction_index transactions = {};    ///< as of flushed_end

  friend bool operator==(const partition_checkpoint&, const partition_checkpoint&) = default;
};

/// A batch that was appended, with what the log must know of it.
struct tail_batch {
  bytes data;
  batch_facts facts;
};

/// What recovery found of a partition; empty for a new one.
struct recovered_partition {
  partition_checkpoint checkpoint;
  std::vector<tail_batch> tail; ///< durable in the journal but not in segments, by offset
  /// Nothing is left of it, and the checkpoint says that it starts elsewhere: it has to begin anew there first.
  std::optional<offset> begins_at = {};
};

/// One entry of a segment's index: every batch before `position` has a smaller offset than `base`.
struct index_entry {
  offset base;                               ///< of the batch that begins at `position`
  std::uint64_t position = 0;                ///< in the segment file
  timestamp_ms max_timestamp = no_timestamp; ///< the largest one of the batches before `position`; or unknown_timestamp

  friend bool operator==(const index_entry&, const index_entry&) = default;
};

} // namespace troupe::storage
