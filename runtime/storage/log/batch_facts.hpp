// What a partition log must know of a record batch: read from the header once, so that nobody parses it again.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/transaction_marker.hpp"

#include <cstdint>

namespace troupe::storage {

/// A batch that compaction has emptied is no part of a transaction any more.
enum class transaction_part : std::uint8_t { none, records, commit, abort };

struct batch_facts {
  offset base;
  offset last;
  leader_epoch epoch;
  timestamp_ms max_timestamp;
  producer_id producer = no_producer_id;
  troupe::producer_epoch producer_epoch{-1};
  std::int32_t base_sequence = -1; ///< -1 is "none"
  std::int32_t last_sequence = -1;
  bool control = false;
  timestamp_ms came_at = no_timestamp; ///< only known, and asked for, where the records carry no time
  transaction_part part = transaction_part::none;
  std::int32_t coordinator_epoch = -1; ///< of a marker

  /// By which segments roll and expire; no_timestamp: nobody knows.
  timestamp_ms time() const noexcept { return max_timestamp == no_timestamp ? came_at : max_timestamp; }
  /// The offset that follows the batch.
  offset end() const noexcept { return last + 1; }
};

inline batch_facts facts_of(const record::batch_view& batch) noexcept {
  batch_facts facts{batch.base_offset(),   batch.last_offset(),   batch.partition_leader_epoch(),
                    batch.max_timestamp(), batch.producer_id(),   batch.producer_epoch(),
                    batch.base_sequence(), batch.last_sequence(), batch.is_control()};
  if (!batch.is_transactional() || !batch.has_producer_id() || batch.record_count() == 0)
    return facts;
  if (!facts.control) {
    facts.part = transaction_part::records;
  } else if (auto marker = record::marker_of(batch)) {
    facts.part = marker->commits ? transaction_part::commit : transaction_part::abort;
    facts.coordinator_epoch = marker->coordinator_epoch;
  }
  return facts;
}

} // namespace troupe::storage
