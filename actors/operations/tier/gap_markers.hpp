// Replaces the transaction markers that a lost object held. Without them, whoever follows the batches in order, as a
// mirror does, would see a transaction that never ends, or that takes the outcome of its producer's next one.
#pragma once

#include "actors/operations/tier/backup_reader.hpp"
#include "runtime/record/transaction_marker.hpp"

#include <map>

namespace troupe::operations {

class gap_markers {
public:
  /// `intact` lists the data objects that exist. The markers of its unfinished transactions lie at or above `end`.
  gap_markers(objects::object_store& store, tier::manifest intact, offset end)
      : reader_(store), intact_(std::move(intact)), end_(end) {}

  /// What the gap [base, end) must begin with. Gaps are passed from the lowest up.
  result<std::vector<record::transaction_marker>> take(offset base, offset end);

private:
  struct transaction {
    producer_epoch epoch;
    offset aborted_at; ///< its marker; no_offset if it commits
  };
  using visitor = std::function<void(const record::batch_view&, const tier::footer&)>;

  result<void> visit(const tier::part& object, const visitor& take_batch) const;
  result<void> follow_until(offset base);
  void follow(const record::batch_view& batch, const tier::footer& index);
  result<void> drop_later_commits(std::vector<record::transaction_marker>& markers, offset from,
                                  std::size_t room) const;

  backup_reader reader_;
  tier::manifest intact_;
  offset end_;
  offset followed_end_{0};
  std::map<producer_id, transaction> open_;
};

/// The object that stands for the lost offsets [base, end): the markers, and then empty batches.
tier::object_builder marked_gap_object(offset base, offset end, leader_epoch epoch,
                                       std::span<const record::transaction_marker> markers);

} // namespace troupe::operations
