// What one partition remembers of idempotent producers (KIP-98): the last batches of each, so that a batch
// that is sent again is answered with its original offset, and one that arrives too early is refused.
// Pure: time is passed in.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/storage/log/batch_facts.hpp"
#include "runtime/storage/log/transaction_index.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::storage {

/// A batch that was appended: what its duplicate is answered with.
struct remembered_batch {
  offset base;
  offset last;
  std::int32_t base_sequence = -1;
  std::int32_t last_sequence = -1;
  timestamp_ms timestamp; ///< the batch's max timestamp: with log append time, the time of the append

  friend bool operator==(const remembered_batch&, const remembered_batch&) = default;
};

/// What is remembered of one producer; its batches oldest first.
struct producer_memory {
  producer_id id;
  producer_epoch epoch;
  timestamp_ms last_used;
  std::vector<remembered_batch> batches;
  std::int32_t coordinator_epoch = -1; ///< of its latest marker

  friend bool operator==(const producer_memory&, const producer_memory&) = default;
};

/// Keeps the last batches below `end` that a retry may repeat, and all later ones, which a truncation may remove.
void forget_old_batches(producer_memory& producer, offset end);

/// What a checkpoint needs to bring a partition's producers up to date.
struct producer_changes {
  std::vector<char> rows = {}; ///< see packed_producer.hpp
  std::size_t count = 0;
};

class producer_state {
public:
  producer_state() = default;
  /// With `packs`, all but a few producers are kept in a lossless encoding that takes a fraction of the memory.
  explicit producer_state(std::vector<producer_memory> remembered, bool packs = false);

  /// Nothing: append it. A batch: this one was appended before, answer with that. Errors:
  /// errc::invalid_producer_epoch (an older incarnation), errc::out_of_order_sequence (not the next sequence, or
  /// a new epoch that does not begin at 0). A producer that nothing is known of may begin anywhere. Batches
  /// without a producer, and control batches of a valid epoch, are always to be appended.
  result<std::optional<remembered_batch>> check(const batch_facts& batch) const;

  /// To be called for every batch that is appended, in order. `durable_end`: of each producer the last batches
  /// below it stay remembered, however many newer ones there are, in case that those do not survive a crash.
  /// `now` is no_timestamp at recovery: then the first call of `expire` sets the time.
  void update(const batch_facts& batch, timestamp_ms now, offset durable_end);

  /// Forgets the batches at and behind `end`, and producers that have no others and no marker.
  void truncate(offset end);

  /// Forgets producers that were not used for `expiration_ms` and have no open transaction. Returns how many.
  std::size_t expire(timestamp_ms now, std::int64_t expiration_ms, const transaction_index& transactions = {});

  void erase(producer_id producer);

  /// All that is known of the batches below `end`, by producer id.
  std::vector<producer_memory> snapshot(offset end) const;

  /// What turns the last confirmed state, which was as of `from`, into the state as of `end`. Without `from`, which the
  /// first call must omit, it is all producers. `settled` is passed to forget_old_batches().
  producer_changes report_changes(std::optional<offset> from, offset end, offset settled);
  /// The last report was stored. Without this call, the next report repeats it.
  void confirm_changes() noexcept { reported_.clear(); }

  /// Null if the producer is not known. If producers are packed, the next call of any member invalidates the result.
  const producer_memory* find(producer_id producer) const;
  bool contains(producer_id producer) const { return producers_.contains(producer) || packed_.contains(producer); }
  /// Visits all producers in the order of their ids.
  void for_each(const std::function<void(const producer_memory&)>& visit) const;
  /// In ascending order.
  std::vector<producer_id> ids() const;
  std::size_t size() const noexcept { return producers_.size() + packed_.size(); }
  /// Those that are not packed.
  const std::map<producer_id, producer_memory>& producers() const noexcept { return producers_; }

  /// Packs the remaining producers, which makes room for those that write next.
  void pack_all();
  /// An estimate that includes the flusher's copy.
  std::size_t memory_bytes() const noexcept;

private:
  producer_memory& edit(producer_id producer);
  void finish_edit(const producer_memory& producer);
  void add_packed(const producer_memory& producer);
  void erase_packed(producer_id producer);
  std::vector<producer_id> select(const std::function<bool(const producer_memory&)>& matches) const;

  std::map<producer_id, producer_memory> producers_; // a producer is here or in packed_
  std::map<producer_id, std::string> packed_;
  std::size_t packed_bytes_ = 0;
  mutable producer_memory found_;
  std::set<producer_id> changed_; // those that differ from the last report
  std::set<producer_id> reported_;
  bool packs_ = false;
  bool tracks_changes_ = false;
};

} // namespace troupe::storage
