// The orders that a partition log gives to those who do its I/O, and what they answer. Plain data, to be passed
// in messages: batches are shared, not copied.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"
#include "runtime/storage/log/log_types.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

// --- for the journal ---

/// A batch to be made durable; or, with an empty one, `flushed`: the batches from `base` on went straight to segments,
/// which end there.
struct journal_order {
  offset base;
  offset end; ///< behind its last record
  bytes batch;
  std::optional<segments_end> flushed;
};

// --- for the flusher (segment_store) ---

/// A segment that nothing more is written to: its padding is cut off.
struct finished_segment {
  segment_name name;
  std::uint64_t size_bytes = 0;
};

/// The parts of a partition_checkpoint that grow with the number of clients, as a difference from the last request
/// that succeeded.
struct checkpoint_changes {
  std::optional<offset> from = {}; ///< the flushed_end of that request; empty: these changes start from nothing
  producer_changes producers = {};
  offset first_abort{0}; ///< stored aborts with a marker below it are forgotten
};

/// Writes batches behind the end of one segment, or removes segments, or both.
/// Order: write, sync, only then `checkpoint` counts; only once the checkpoint file is durable, remove files.
struct flush_request {
  topic_partition partition;
  std::optional<finished_segment> finished;
  segment_name segment;         ///< the file to write to
  std::uint64_t position = 0;   ///< the segment's synced size: 0 makes the file
  bool creates_segment = false; ///< also without batches: an empty segment keeps the log's end when all is expired
  std::vector<bytes> batches;   ///< in order; may be empty
  std::uint64_t size_bytes = 0;
  std::vector<index_entry> index;
  std::vector<segment_name> removed;
  std::optional<segment_name> compacted; ///< gets its name: it is one of the checkpoint's segments
  /// The checkpoint has a later log start: the answer waits until the checkpoint file is durable.
  bool moves_log_start = false;
  partition_checkpoint checkpoint;
  std::uint64_t bypassed_bytes = 0; ///< the part of size_bytes that is not in the journal: producers wait for it
  /// If set: a directory on the same disk with the files that `checkpoint` names. It replaces all of the partition.
  std::string adopted_from = {};
  bool is_cached = false; ///< the partition appends with append_cached()
  /// If set, `checkpoint` has no producers, and only the aborted transactions with a marker from `changes->from` on.
  std::optional<checkpoint_changes> changes = {};
};

struct flush_result {
  topic_partition partition;
  offset flushed_end;
};

/// Cuts a partition's segments: everything at and behind `end` goes, and the batch that contains it. For followers
/// whose log is of another history than the leader's.
struct segment_cut {
  topic_partition partition;
  offset end;
  partition_checkpoint checkpoint; ///< as it is, but for producers: as of `end`
};

/// Keeps a copy of records that are about to be removed without a request: see set_aside.hpp.
struct aside_request {
  struct log {
    topic_partition partition;
    offset from{0};
    std::optional<std::vector<segment_name>> segments{}; ///< nothing: all that the directory has
    std::vector<bytes> tail{};                           ///< the batches that are in no segment yet
  };
  timestamp_ms time{0};
  std::string reason{};
  std::vector<log> logs{};
  /// Set for the one log of a replica that is refilled in that leader epoch. It is set aside wholly or not at all.
  std::optional<leader_epoch> refill_epoch{};
};

/// What is left.
struct segment_cut_result {
  topic_partition partition;
  offset end; ///< where the log ends now: at or below what was asked for
  std::vector<segment_info> segments;
};

/// Bytes of a segment that are no good batches any more.
struct segment_rot {
  topic_partition partition;
  segment_name segment;
  std::uint64_t position = 0; ///< in its file
  std::uint64_t size_bytes = 0;
  offset from; ///< of the first record that was there
  offset end;  ///< behind the last one
};

/// Puts batches back in their place: those that were there, or the first of them.
struct segment_patch {
  segment_rot where;
  std::vector<bytes> batches; ///< in order; not longer than what rotted
  bool restores_file = false; ///< the file is created or extended as needed; the log must still have the segment
};

// --- for the reader (segment_reader) ---

/// A segment as far as it may be read.
struct segment_extent {
  offset base;
  offset end; ///< behind its last batch
  std::uint64_t size_bytes = 0;
  std::uint32_t revision = 0;

  segment_name name() const noexcept { return {base, revision}; }
};

/// Reads batches from the one that contains `from` (or the next one, if there is a gap).
struct segment_read {
  topic_partition partition;
  offset from;
  offset limit;                         ///< only batches that end at or below it
  std::size_t max_bytes = 0;            ///< whole batches only
  bool at_least_one = false;            ///< the first batch whatever its size
  std::vector<segment_extent> segments; ///< the one that contains `from` and some that follow it
  std::vector<epoch_start> epochs;      ///< to check the batches' epochs, which their CRC does not cover
  /// Set in a read for a consumer, which leaves out empty batches: see is_hidden_from_consumer().
  std::optional<offset> high_watermark = {};
  std::size_t first_batch_max_bytes = limits::large_batch_max_bytes; ///< bounds `at_least_one`
  /// Large batches in the page cache may be returned unverified, as bytes_for() their range with only their headers.
  bool allows_file_ranges = false;
};

/// The first batch that ends behind `from` and has a timestamp of at least `timestamp`, in the segments given.
struct segment_time_search {
  topic_partition partition;
  timestamp_ms timestamp;
  offset from;
  offset limit; ///< only batches that end at or below it
  std::vector<segment_extent> segments;
  std::vector<epoch_start> epochs;
};

/// Verifies files on the disk, past every cache.
struct segment_check {
  enum class kind : std::uint8_t {
    batches, ///< of one segment, up to the first damage; at the segment's end also its index
    files,   ///< only that each segment is there and long enough
    index,   ///< rebuilds the index of one segment
  };

  topic_partition partition;
  kind what = kind::batches;
  std::vector<segment_extent> segments;
  offset from{0};
  std::optional<std::uint64_t> position{}; ///< of the batch that begins at `from`; otherwise the index is used
  std::size_t max_bytes = 0;               ///< at least one batch is checked
  std::vector<epoch_start> epochs{};
};

struct segment_findings {
  offset next{0};             ///< where to continue
  std::uint64_t position = 0; ///< of `next` in the file
  std::uint64_t read_bytes = 0;
  std::uint64_t checked_bytes = 0; ///< of the segment
  std::optional<segment_rot> rot{};
  std::string damage{};                     ///< file, position and cause: of `rot` if it is set, else of the index
  std::vector<segment_extent> incomplete{}; ///< missing or too short
};

/// One step of the background scan in a partition.
struct scan_range {
  offset from{0};
  offset end = no_offset;    ///< no_offset: where the segments end now
  std::size_t max_bytes = 0; ///< 0: only look for files that are missing or too short
};

struct scan_progress {
  offset next;
  offset end; ///< for the next step; the partition is finished once `next` has reached it
  std::uint64_t read_bytes = 0;
  std::uint64_t checked_bytes = 0;
};

// --- for the log cleaner (compaction_run) ---

/// Compacts the part of a log that lies in `segments`.
struct compaction_order {
  topic_partition partition;
  std::uint64_t round = 0;              ///< comes back
  std::vector<segment_extent> segments; ///< from the first one on
  offset dirty_from;                    ///< below it no key comes twice
  offset tombstones_end;                ///< below it keys without a value go, too
  std::vector<offset> remembered;       ///< batches of idempotent producers that must be known again; ascending
  std::vector<epoch_start> epochs;      ///< to check the batches' epochs
  std::uint64_t segment_bytes = 0;
  std::uint64_t index_interval_bytes = 0;
  finished_transactions aborted = {}; ///< every other transaction in `segments` is committed
  bool has_markers = false;
  bool is_replicated = false;
  offset replicated_end = {};                     ///< every replica has the log below it
  std::vector<producer_id> active_producers = {}; ///< those that have not expired; ascending
  /// Tombstones from here on stay: a replica may have the records that they delete, and not them.
  offset tombstones_needed_from = offset{std::numeric_limits<std::int64_t>::max()};
};

/// A file that takes the place of some segments. It is synced, and waits for its name: see new_segment_path().
struct compacted_segment {
  topic_partition partition;
  std::uint64_t round = 0;            ///< of the order
  std::vector<segment_name> replaced; ///< in order
  segment_info segment;
  offset compacted_end = no_offset; ///< set in the last one of an order: below it no key comes twice now
  bool has_records = false;
};

/// What was read: each element holds one or more whole batches, in order.
struct segment_batches {
  std::vector<bytes> batches;
  std::size_t size_bytes = 0;
  offset next; ///< where to read on; larger than `from` even if nothing was found there
};

} // namespace troupe::storage
