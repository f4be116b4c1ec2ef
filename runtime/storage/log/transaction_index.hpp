// The transactions of one partition, derived from its batches: which are open, which were aborted, and so where the
// last stable offset is. Every replica keeps its own. Pure.
#pragma once

#include "runtime/storage/log/batch_facts.hpp"
#include "runtime/storage/log/finished_transactions.hpp"

#include <map>
#include <set>

namespace troupe::storage {

struct open_transaction {
  producer_epoch epoch;
  offset first;

  friend bool operator==(const open_transaction&, const open_transaction&) = default;
};

class transaction_index {
public:
  /// For every batch of the log, in order.
  void append(const batch_facts& batch);
  /// The index of the log below `end`: transactions that end later are open in it.
  [[nodiscard]] transaction_index as_of(offset end) const;
  /// The same without the aborts whose markers lie below `from`, at a cost that does not depend on their number.
  [[nodiscard]] transaction_index between(offset from, offset end) const;
  /// Reverses between(): becomes `later`, and keeps its own aborts before those of `later`.
  void advance_to(transaction_index later);
  /// The marker of the oldest abort that is not forgotten; the largest offset if there is none.
  offset first_abort() const;

  /// Markers below `end` are committed and flushed, so their transactions will not reopen.
  void forget_commits_below(offset end) { committed_.erase_below(std::min(end, gap_.value_or(end))); }
  /// No aborted record is left below `end`.
  void forget_aborts_below(offset end) { aborted_.erase_below(end); }

  /// Recovery skipped corrupt batches at `at`, perhaps a marker. Nothing from there on is stable until they are read.
  void note_gap(offset at) { gap_ = std::min(at, gap_.value_or(at)); }
  const std::optional<offset>& gap() const { return gap_; }

  /// The first offset of the oldest transaction without a marker below the high watermark, or the high watermark.
  offset last_stable(offset high_watermark) const;
  /// Null if the producer has none.
  const open_transaction* find_open(producer_id producer) const;
  const std::map<producer_id, open_transaction>& open() const { return open_; }
  const finished_transactions& aborted() const { return aborted_; }
  /// Whether the log has ever had a transactional batch.
  bool is_used() const { return is_used_; }

  /// Only an index that is used is stored.
  void encode(write_cursor& out) const;
  /// Fails the cursor on invalid input.
  static transaction_index decode(read_cursor& in);

  friend bool operator==(const transaction_index&, const transaction_index&) = default;

private:
  void begin(producer_id producer, open_transaction transaction);
  transaction_index rewound(finished_transactions aborted, offset end) const;

  std::map<producer_id, open_transaction> open_;
  std::multiset<offset> open_starts_;
  finished_transactions aborted_;
  finished_transactions committed_; ///< only the recent ones
  std::optional<offset> gap_;
  bool is_used_ = false;
};

} // namespace troupe::storage
