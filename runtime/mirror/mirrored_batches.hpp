// Turns a source's record batches into those of a mirror. Records stay as they are, compressed or not. The header gets
// the local leader epoch and a producer id that no producer of this cluster can have.
#pragma once

#include "runtime/metadata/link_state.hpp"
#include "runtime/mirror/local_log.hpp"

#include <span>

namespace troupe::mirror {

/// Keeps the low 53 bits and counts the links that the id has crossed, so that ids do not collide in a chain of
/// mirrors.
producer_id mirrored_producer(producer_id id);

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
};

struct copied_batches {
  std::vector<bytes> batches{};                 ///< without gaps, from the log end on
  offset end{0};                                ///< of the log, with these
  std::vector<metadata::source_epoch> epochs{}; ///< where the source's epoch changes; the first is at the log end
  std::int64_t size_bytes = 0;
  std::int64_t records = 0;
  bool has_holes = false; ///< some offsets have no record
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
