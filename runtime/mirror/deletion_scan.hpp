// Finds the tombstones and transaction markers that the source's compaction removed before a mirror copied them.
//
// Each has left a gap in the part of the source that is still to be copied, so the mirror can get a replacement there:
//
//     offset   0    1    2    3    4        The source has lost a=1, and has no later record of that key. So a was
//     mirror   a=1  b=1                     deleted, and the gap at 2 gets a tombstone for it.
//     source   -    -    -    b=2  c=1
//
// The scan reads both logs up to the mirror's end, then the rest of the source. It also remembers the tombstones and
// markers that are still there, since they may be gone when they are copied.
#pragma once

#include "runtime/mirror/mirrored_batches.hpp"
#include "runtime/mirror/paired_read.hpp"

#include <deque>

namespace troupe::mirror {

class deletion_scan final : public paired_read {
public:
  struct settings {
    offset source_start;
    bool has_legacy_batches = false;
    std::int64_t memory_bytes = 0;
    timestamp_ms now;
  };

  /// `log` must be committed, and stay as it is until the scan is done. `earlier`: a finished scan, or null.
  deletion_scan(const local_log& log, const settings& given, const deletion_scan* earlier);

  bool on_source(std::string_view batches, offset high_watermark) override;
  bool on_local(std::string_view batches) override;

  // Once it is done:
  const metadata::mirror_failure& failure() const { return failure_; }
  const gap_fillers& fillers() const { return fillers_; }
  /// With the fillers, the mirror misses nothing for delete.retention.ms from this time on.
  timestamp_ms began_at() const { return settings_.now; }
  /// Below this offset it misses nothing, however long the copy takes. That needs two scans: a record is removed before
  /// its tombstone, so either the first has seen the tombstone or the second has missed the record.
  offset covered_end() const { return covered_end_; }

private:
  struct keyed_record {
    offset at;
    timestamp_ms time;
    bool is_tombstone = false;
    bool is_at_source = false;
  };
  using records_by_key = std::map<std::string, keyed_record, std::less<>>;
  struct transaction {
    offset first;
    records_by_key records{}; ///< those that matter if it commits
    bool is_at_source = false;
    std::optional<producer_epoch> doubted{}; ///< it is open at the mirror's end, and the source has none of its records
  };

  void leave_mirror();
  void take_source_batch(const record::batch_view& batch);
  void take_gap(offset until, bool is_in_batch);
  void take_record(transaction* of, std::string_view key, const keyed_record& record);
  void take_marker(offset at, timestamp_ms time, const record::transaction_marker& marker);
  void apply(std::string_view key, const keyed_record& record);
  void keep(records_by_key& into, std::string_view key, const keyed_record& record);
  void remember(offset at, gap_filler filler, bool is_needed);
  void resolve_doubt(producer_id producer);
  void finish();
  void fail(metadata::mirror_fault fault, offset at);

  settings settings_;
  local_log log_;
  records_by_key vanished_; ///< committed values that only the mirror has, and that no later record explains
  std::map<producer_id, transaction> open_;
  std::int64_t keys_bytes_ = 0;
  offset taken_end_; ///< of the source's offsets beyond the mirror's end that have been looked at
  std::size_t gaps_wanted_ = 0;
  std::deque<offset> gaps_;       ///< between batches
  std::deque<offset> inner_gaps_; ///< within batches, where no marker fits
  gap_fillers remembered_;
  std::int64_t remembered_bytes_ = 0;
  offset remembered_end_{INT64_MAX}; ///< all tombstones and markers below it are remembered
  offset covered_end_ = no_offset;
  gap_fillers fillers_;
  metadata::mirror_failure failure_;
};

} // namespace troupe::mirror
