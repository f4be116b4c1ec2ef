// Decides which batches of transactions compaction removes whole: aborted records at once, and a marker when no record
// of its transaction is left and it has aged like a tombstone.
//
// Another replica may still hold those records, and copy the rest of the log from here. For that replica the
// transaction lasts until the producer's next marker. So a replicated log drops a marker only if the next one has the
// same outcome, or if the producer has expired and every replica has the marker.
#pragma once

#include "runtime/storage/disk_orders.hpp"

#include <map>
#include <set>

namespace troupe::storage {

class transaction_filter {
public:
  /// `order` must outlive it.
  explicit transaction_filter(const compaction_order& order);

  /// Whether learn() also needs the part of the log that is compacted already.
  bool needs_whole_log() const {
    return order_.has_markers && order_.is_replicated && order_.tombstones_end > offset{0};
  }
  /// The first pass, in order.
  void learn(const batch_facts& batch);
  bool is_aborted(const batch_facts& batch) const;
  /// The second pass: every batch from the start of the log, in order.
  bool removes(const batch_facts& batch);

private:
  struct seen_marker {
    offset at;
    transaction_part outcome;
  };

  bool is_last_of_run(const batch_facts& marker) const;
  bool is_needed_by_replicas(const batch_facts& marker) const;

  const compaction_order& order_;
  std::map<std::pair<producer_id, offset>, offset> aborted_; ///< the first offset, by producer and marker
  std::map<producer_id, seen_marker> latest_;
  std::set<offset> before_other_outcome_;
  std::set<producer_id> has_records_; ///< since its last marker
};

} // namespace troupe::storage
