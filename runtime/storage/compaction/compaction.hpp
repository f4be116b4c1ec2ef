// What compaction keeps of a log. Pure: batches go in, batches come out.
//
// The latest record of each key stays, at its offset; of deleted keys that is their tombstone, until it was there for
// long enough. Every offset stays covered by a batch of the epoch that it was written in: where records go, an empty
// batch says so. Hence a compacted log has no gaps, its epochs can be told from its batches as before, and it is
// copied, cut and checked like any other.
//
//   learn(batch)     every batch from learns_from() on, in order, until it says that its memory is full
//   rewrite(batch)   then every batch of the log below end(), in order
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/record_view.hpp"
#include "runtime/storage/compaction/key_table.hpp"
#include "runtime/storage/compaction/transaction_filter.hpp"
#include "runtime/storage/disk_orders.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::storage {

class compaction {
public:
  /// `order` must outlive it. `memory_bytes`: for the keys that it learns.
  compaction(const compaction_order& order, std::size_t memory_bytes, std::uint64_t seed)
      : order_(order), latest_(memory_bytes, seed), end_(order.dirty_from) {}

  offset learns_from() const { return transactions_.needs_whole_log() ? offset{0} : order_.dirty_from; }
  /// False: there is no room for more keys.
  bool learn(const record::batch_view& batch);
  /// What was learned ends here; what lies behind stays as it is.
  offset end() const noexcept { return end_; }

  /// Adds to `out` what takes the place of the batch, or of some before it. It may keep back what is to be said of
  /// batches that are empty, until the next one or finish().
  void rewrite(const record::batch_view& batch, const bytes& data, std::vector<bytes>& out);
  /// Nothing follows in the same segment.
  void finish(std::vector<bytes>& out);

  std::uint64_t removed_records() const noexcept { return removed_records_; }

private:
  struct covered {
    offset base;
    offset last;
    leader_epoch epoch;
  };

  bool keeps(const record::record_view& record, offset at) const;
  bool is_remembered(const record::batch_view& batch) const;
  void cover(const record::batch_view& batch, std::vector<bytes>& out);

  const compaction_order& order_;
  transaction_filter transactions_{order_};
  key_table latest_;
  offset end_;
  std::optional<covered> empty_; ///< batches of which nothing is left, one behind the other
  std::uint64_t removed_records_ = 0;
};

} // namespace troupe::storage
