// Turns a source's record batches into those of a mirror. Records stay as they are, compressed or not. The header gets
// the local leader epoch and a producer id that no producer of this cluster can have.
#pragma once

#include "runtime/metadata/link_state.hpp"
#include "runtime/mirror/local_log.hpp"
#include "runtime/record/transaction_marker.hpp"

#include <map>
#include <span>

namespace troupe::mirror {

/// Keeps the low 53 bits and counts the links that the id has crossed, so that ids do not collide in a chain of
/// mirrors.
producer_id mirrored_producer(producer_id id);

/// Whether its offsets are in the range that a mirror accepts.
bool has_valid_offsets(const record::batch_view& batch);

/// Whether the first release of Troupe has stored it as ordinary data, whatever its transactional flag says.
bool is_legacy_batch(const record::batch_view& batch, bool has_legacy_batches);

/// A tombstone or, with the local producer id, a marker. It is written only if the source has no record at its offset.
struct gap_filler {
  std::string key;
  timestamp_ms time;
  std::optional<record::transaction_marker> marker{};
};
using gap_fillers = std::map<offset, gap_filler>;

struct copy_rules {
  offset log_end;
  leader_epoch epoch; ///< the local one
  bool has_legacy_batches = false;
  /// Open transactions of this cluster's own producers, before a failback. The source has their markers under the ids
  /// that it gave them as a mirror.
  std::span<const open_transaction> own = {};
  /// Aborted in the first gap, because their markers may have been in it.
  std::span<const open_transaction> lost = {};
  timestamp_ms now{0};
  offset gaps_end{INT64_MAX}; ///< copying stops at the first offset from here on that has no record
  const gap_fillers* fillers = nullptr;
};

struct copied_batches {
  std::vector<bytes> batches{};                 ///< without gaps, from the log end on
  offset end{0};                                ///< of the log, with these
  std::vector<metadata::source_epoch> epochs{}; ///< where the source's epoch changes; the first is at the log end
  std::int64_t size_bytes = 0;
  std::int64_t records = 0;
  bool is_at_gap = false; ///< it has stopped because of `gaps_end`
  /// Both concern what follows `batches`. A problem may pass when the batch is fetched again.
  metadata::mirror_failure failure{};
  std::string problem{};
};

/// `records` are those of a fetch response, which may end in a partial batch. Offsets that are left below `fill_until`
/// after the last batch are filled like any other gap.
copied_batches copy_batches(std::string_view records, const copy_rules& rules, offset fill_until = no_offset);

/// One marker for each transaction, from offset `at` on.
std::vector<bytes> abort_markers(std::span<const open_transaction> open, offset at, leader_epoch epoch,
                                 timestamp_ms now);

} // namespace troupe::mirror
