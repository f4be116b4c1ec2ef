// The log of one partition, in memory: knows what is durable where, holds the batches at the tail, and says what
// is to be written, read and removed. Does no I/O itself: the flusher (segment_store.hpp) and the reader
// (segment_reader.hpp) carry out its orders. Pure; owned by the partition's actor.
//
//   log_start <= flushed_end, durable_end <= log_end        (log_start may lie anywhere up to durable_end)
//   [log_start, flushed_end)    in segments; the last part also in memory, until evicted
//   [flushed_end, log_end)      in memory; up to durable_end also in the journal
//
// Small batches become durable in the journal, together with those of other partitions, and are flushed later. Large
// ones, or many that have gathered, go straight to their segment, and the journal only notes that they are there: so a
// heavy stream is written once, not twice.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"
#include "runtime/storage/disk_orders.hpp"
#include "runtime/storage/log/compaction_plan.hpp"
#include "runtime/storage/log/epoch_cache.hpp"
#include "runtime/storage/log/log_options.hpp"
#include "runtime/storage/log/log_origin.hpp"
#include "runtime/storage/log/log_tail.hpp"
#include "runtime/storage/log/log_types.hpp"
#include "runtime/storage/log/producer_state.hpp"
#include "runtime/storage/log/retention.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <vector>

namespace troupe::storage {

/// What to do to answer a read: either batches from memory, or an order for the reader.
struct read_plan {
  std::vector<bytes> batches; ///< each is one whole batch
  std::size_t size_bytes = 0;
  bool is_cut = false;                 ///< only the size keeps what follows out of `batches`
  std::optional<segment_read> segment; ///< set: nothing in `batches`; read on in memory by the next plan
};

/// Where the largest timestamp is. Usually `known` alone; all empty: the log has no records.
struct max_timestamp_plan {
  /// The largest one of the batches that surely hold it at or above log_start. The first batch of several.
  std::optional<timestamp_position> known;
  /// A batch in memory of which only the end is at or above log_start: what its records say counts, if larger than
  /// `known` or as large.
  std::optional<bytes> cut_batch;
  /// Segments of which only the end is at or above log_start, and that have lost their largest one: their batches count
  /// from `from` on, in the same way. Also segments with unknown_max_timestamp.
  std::optional<segment_read> cut_segment;
};

/// Where the first batch with a timestamp of at least the one asked for is. Both empty: there is none.
/// The record itself must be looked for inside the batch (record::find_by_time). It may not be there, if the search
/// began within the batch: then ask again from the batch's end.
struct time_plan {
  std::optional<bytes> batch;                 ///< in memory
  std::optional<segment_time_search> segment; ///< if the reader finds nothing: ask again from its `next`
};

class partition_log {
public:
  partition_log(topic_partition name, const log_options& options, recovered_partition recovered);

  const topic_partition& name() const noexcept { return name_; }
  const log_options& options() const noexcept { return options_; }
  void options(const log_options& changed) { options_ = changed; }
  /// What is remembered of idempotent producers.
  const producer_state& producers() const noexcept { return producers_; }
  const transaction_index& transactions() const noexcept { return transactions_; }
  /// Where a read_committed consumer's log ends.
  offset last_stable(offset high_watermark) const {
    return std::min(high_watermark, std::max(log_start_, transactions_.last_stable(high_watermark)));
  }
  /// Replaces an index with a gap by one that was rebuilt up to log_end.
  void restore_transactions(transaction_index rebuilt);
  /// Asks for that, before a truncation of committed records: the index has forgotten the transactions that it reopens.
  void doubt_transactions() { transactions_.note_gap(log_start_); }

  offset log_start() const noexcept { return log_start_; }
  offset log_end() const noexcept { return log_end_; }
  offset durable_end() const noexcept { return durable_end_; }
  /// What lies below was given to the journal, or is in segments.
  offset handed_end() const noexcept { return handed_end_; }
  offset flushed_end() const noexcept { return flushed_end_; }
  /// Everything from log_start's segment to log_end.
  std::uint64_t size_bytes() const noexcept;
  /// The size of the batches from `from` on. Of the segment that holds `from`, only a share is known.
  struct size_from {
    std::uint64_t at_least_bytes = 0;
    std::uint64_t estimated_bytes = 0;
  };
  size_from size_above(offset from) const noexcept;
  std::uint64_t unflushed_bytes() const noexcept { return tail_.unflushed_bytes(); }
  /// Flushed and still in memory: what `evict` can free.
  const log_tail& tail() const noexcept { return tail_; }
  std::uint64_t cached_bytes() const noexcept { return tail_.cached_bytes(); }
  std::size_t segment_count() const noexcept { return segments_.size(); }

  // --- writing ---

  /// Whether a batch of an idempotent producer is to be appended, was already, or is wrong: see producer_state.
  result<std::optional<remembered_batch>> check_producer(const batch_facts& batch) const {
    return producers_.check(batch);
  }
  /// `batch` is one batch with its offsets and epoch assigned; `facts` are its own. It must begin at log_end
  /// (or behind it: a follower copies gaps; or before it, if the log is empty and starts within it).
  void append(bytes batch, const batch_facts& facts, timestamp_ms now);
  /// The same, but the batch stays in memory only, until request_sync() or the next append().
  void append_cached(bytes batch, const batch_facts& facts, timestamp_ms now);
  /// Everything that was appended is to become durable.
  void request_sync() noexcept { sync_end_ = log_end_; }
  /// What to hand to the journal now, one after the other until there is nothing. After every append, mark_durable and
  /// on_flushed; before next_flush.
  std::optional<journal_order> next_for_journal();
  /// Whether the rest waits for next_flush.
  bool goes_straight() const noexcept;
  /// The journal has everything below `end`, or knows that it is in segments.
  void mark_durable(offset end);
  /// Nothing more is handed to the journal. Only before a truncation of the whole log.
  void abandon_writes() noexcept { hand_over_all(); }
  /// This partition gets a new leader: its epoch begins at log_end.
  void start_epoch(leader_epoch epoch) { epochs_.add(epoch, log_end_); }
  /// Somebody else leads: an epoch that began here and got no record is forgotten.
  void stop_leading() { epochs_.truncate_back(log_end_); }

  // --- replication ---

  /// Everything below `end` will stay (the high watermark). What lies behind is not flushed if that can be avoided, and
  /// producers' batches are remembered as if it was not there. Before the first call everything durable stays.
  void settle(offset end) noexcept { settled_end_ = end; }
  /// Whether there are other replicas, so that the end of the log may be cut off some time.
  void may_be_cut(bool may) noexcept { may_be_cut_ = may; }
  /// Of the last record, also when that has expired; no_leader_epoch if nothing is known of it.
  leader_epoch last_record_epoch() const noexcept { return epochs_.epoch_at(log_end_ - 1); }
  /// Drops everything at and behind `end`, and the batch that contains it: `end` >= log_start. Everything must be
  /// durable, and no order outstanding. Gives an order for the flusher if some of it is in segments: on_cut() when it
  /// is done. The rest lay in memory and in the journal, where the next batch takes its place; until that is durable, a
  /// restart may bring the old ones back, as if nothing had been dropped.
  std::optional<segment_cut> truncate(offset end);
  /// After a failure the order may be given again by truncate().
  void on_cut(const result<segment_cut_result>& done);
  /// Drops everything: the log begins and ends at `start`. On the same conditions; the order is one for on_flushed().
  /// `last_epoch`: of the record before, if that is known.
  flush_request begin_at(offset start, leader_epoch last_epoch = no_leader_epoch) {
    return begin_with(start, log_origin::after(last_epoch, start));
  }
  flush_request begin_with(offset start, log_origin origin);
  /// As of log_start.
  log_origin origin() const;

  // --- reading ---

  /// Whole batches from the one that contains `from`, or the next one behind a gap; only batches that end at or
  /// below `limit`. Up to `max_bytes`; with `at_least_one`, one batch in any case. errc::offset_out_of_range if
  /// `from` is below log_start or above log_end. Nothing at all if there is nothing below the limit.
  result<read_plan> read(offset from, offset limit, std::size_t max_bytes, bool at_least_one) const;
  /// Like read(), without the batches that compaction has emptied. If the segment read finds only those, plan again
  /// from its `next`.
  result<read_plan> read_for_consumer(offset from, offset high_watermark, std::size_t max_bytes,
                                      bool at_least_one) const;
  /// `from`: usually log_start; offsets below it do not count. Only batches that end at or below `limit`.
  time_plan find_by_time(timestamp_ms timestamp, offset from, offset limit) const;
  /// Of what is durable; of what is not in segments, only batches that end at or below `limit`.
  /// What lies below `accepted_end` counts as durable.
  max_timestamp_plan max_timestamp(offset limit, offset accepted_end = {}) const;
  /// OffsetForLeaderEpoch (KIP-320): the largest known epoch up to the one asked for, and where it ends;
  /// (-1, -1) if the epoch is newer than any known one, or if none is known.
  epoch_end end_offset_for(leader_epoch epoch) const;
  /// The same for replicas, which compare logs: also where it ends below log_start. What another one has behind it is
  /// of another history, though nobody reads it any more: its producers are remembered.
  epoch_end end_in_history(leader_epoch epoch) const { return epochs_.end_offset_for(epoch, log_end_); }
  leader_epoch last_epoch() const noexcept { return epochs_.last(); }
  /// The epoch that `o` was written in; no_leader_epoch if that is not known.
  leader_epoch epoch_at(offset o) const noexcept { return epochs_.epoch_at(o); }

  // --- orders for the flusher: at most one of both kinds is outstanding ---

  /// What to flush now, if it is worth it; `force`: if there is anything at all. Only durable batches, or, if much has
  /// gathered that the journal was not given, all of them.
  std::optional<flush_request> next_flush(timestamp_ms now, bool force);
  /// However young it is, and however little.
  void make_flush_due() noexcept;
  /// Whether the oldest unflushed batch is past retention.ms. Retention removes only what is in segments.
  bool has_expired_unflushed(timestamp_ms now) const noexcept;
  /// With nothing that can be flushed: has the flusher say once more what is, for a journal that heard of it too early.
  std::optional<flush_request> repeat_flushed();
  /// After a failed flush: records only the high watermark, if more of the segments lie below it now. A replica that
  /// restarts on a full disk may not learn it again, and removes no segment above it.
  std::optional<flush_request> store_settled();
  /// What to remove by retention.ms, retention.bytes or `delete_records_before`, never at or above
  /// `high_watermark`. log_start moves with the answer, when it is durable: so it
  /// never goes back, whatever happens.
  std::optional<flush_request> expire(timestamp_ms now, offset high_watermark);
  /// Ends the active segment if its first record is past retention.ms, so that steady writes do not keep it forever.
  void seal_expired(timestamp_ms now) noexcept;
  /// Where the log would start under other limits, after a pending deletion. A pending eviction does not count.
  offset retained_start(retention_limits limits, timestamp_ms now, offset high_watermark) const noexcept;
  /// Forgets idempotent producers that were silent for too long; whoever leads.
  void expire_producers(timestamp_ms now) { evict_producers(now, options_.producer_expiration_ms); }
  /// The same after `idle_ms`.
  void evict_producers(timestamp_ms now, std::int64_t idle_ms);
  /// Has no effect while the producer has an open transaction.
  void forget_producer(producer_id producer);
  /// Removes forgotten producers from the checkpoint of a log that has nothing to flush.
  std::optional<flush_request> store_producers();
  void pack_producers() { producers_.pack_all(); }
  /// The part of it that `delete_records_before` or `evict_copy` asked for.
  std::optional<flush_request> next_deletion(offset high_watermark);
  /// The answer to either. A failed order is simply given again by the next call; nothing is lost. True: some segments
  /// are gone or have been replaced: who keeps the old files open keeps their room on the disk.
  bool on_flushed(const result<flush_result>& done);
  /// Also a cut.
  bool flush_outstanding() const noexcept { return outstanding_ || is_cutting_; }

  /// DeleteRecords: log_start is to become at least `before`; `next_deletion` gives the order. Nothing to do if it is
  /// there already. errc::offset_out_of_range above `high_watermark`. Offsets up to `accepted_end` are allowed before
  /// they are durable, and deleted once they are.
  result<void> delete_records_before(offset before, offset high_watermark, offset accepted_end = {});
  /// Moves log_start in the same way, and with the same error.
  result<void> evict_copy(eviction wanted, offset high_watermark, offset accepted_end = {});
  /// What has not been ordered yet, or whose order failed, is not to be deleted any more.
  void forget_deletions() noexcept {
    deletion_ = {};
    eviction_ = {};
  }
  bool is_deleting() const noexcept { return wanted_start() > log_start_ || is_removing(); }

  // --- compaction ---

  /// What is to be compacted now, if it is worth it; only below the last stable offset. One at a time: until its last
  /// segment is in its place, or compaction_failed() was told. Every replica has the log below `replicated_end`.
  /// Tombstones from `removable_end` on are still needed, so they cause no run.
  std::optional<compaction_order> next_compaction(timestamp_ms now, offset high_watermark, offset replicated_end = {},
                                                  offset removable_end = {});
  /// Begins an empty segment if the log is quiet and the active one exceeds max.compaction.lag.ms.
  std::optional<flush_request> next_roll(timestamp_ms now);
  /// The time of the last compaction if it has only removed tombstones, and otherwise no_timestamp.
  timestamp_ms recompacted_at() const noexcept;
  /// A part of what was ordered is done.
  void add_compacted(compacted_segment part, timestamp_ms now);
  /// Of that round; 0: of any. There will be another one after a while.
  void compaction_failed(std::uint64_t round, timestamp_ms now) noexcept;
  /// Puts such parts in their place, one after the other; for the flusher, as the orders above.
  std::optional<flush_request> next_replacement();
  /// Below it no key comes twice.
  offset compacted_end() const noexcept { return compacted_end_of(compacted_); }

  // --- verification and repair ---

  std::vector<segment_extent> segments() const;
  /// Nothing if no segment has that offset. It may lie below log_start.
  std::optional<segment_extent> segment_at(offset o) const noexcept;
  /// Of the first segment; flushed_end if there is none.
  offset first_base() const noexcept { return segments_.empty() ? flushed_end_ : segments_.front().base; }
  std::vector<epoch_start> epochs_from(offset o) const;
  /// Whether an outstanding order may already have removed or shortened files that segments() still lists.
  bool is_removing() const noexcept { return is_cutting_ || (outstanding_ && outstanding_->removes); }
  /// The segment's end is damaged, so the next flush begins a new one.
  void seal(segment_name segment) noexcept { sealed_ = segment; }

  // --- memory ---

  /// Frees at least `bytes` of what is flushed, oldest first, or all of it. Returns what was freed.
  std::uint64_t evict(std::uint64_t bytes);

private:
  struct outstanding_order {
    offset end;
    offset log_start;
    std::vector<segment_info> segments; // as they will be
    std::uint64_t index_gap_bytes = 0;  // since the last index entry
    timestamp_ms since;
    bool is_straight = false;
    bool removes = false;   // segments
    offset replaced_end{0}; // memory below may hold what compaction removed
    timestamp_ms compacted_at = no_timestamp;
    std::vector<compaction_mark> compacted = {};
    bool was_whole = false; // its changes started from nothing
  };

  /// A compaction that was ordered.
  struct compaction_state {
    std::deque<compacted_segment> parts; // not ordered yet
    timestamp_ms ended_at = no_timestamp;
  };

  result<read_plan> plan_read(offset from, offset limit, std::size_t max_bytes, bool at_least_one,
                              bool for_consumer) const;
  void date_segments(timestamp_ms now) noexcept;
  bool flush_is_due(timestamp_ms now) const noexcept;
  void hand_over_all() noexcept;
  offset wanted_start() const noexcept { return std::max(deletion_.before, eviction_.end); }
  offset deletable_end() const noexcept { return std::max(log_start_, std::min(wanted_start(), durable_end_)); }
  result<void> check_new_start(offset before, offset high_watermark, offset accepted_end) const;
  void forget_transactions();
  bool must_roll(const segment_info& segment, const batch_facts& next, std::size_t size) const noexcept;
  void begin_segment(flush_request& order, offset base) const;
  void take_batch(flush_request& order, const tail_batch& batch, std::uint64_t& index_gap_bytes) const;
  flush_request place_order(flush_request order, offset log_start, std::uint64_t index_gap_bytes, timestamp_ms now);
  flush_request order_checkpoint();
  void describe_log(partition_checkpoint& out) const;
  void complete_checkpoint(partition_checkpoint& out) const;
  checkpoint_changes complete_with_changes(partition_checkpoint& out);
  std::optional<flush_request> order_removal(std::size_t segments);
  std::size_t removable(retention_limits limits, timestamp_ms now, offset limit) const noexcept;
  void rest_from_compaction(timestamp_ms now) noexcept;
  std::size_t find_replaced(const compacted_segment& part) const noexcept;
  void cut_compacted(offset end);
  offset segment_end(std::size_t i) const noexcept;
  std::size_t segment_of(offset o) const noexcept;
  segment_extent extent(std::size_t i) const noexcept;
  segment_read order_read(offset from, offset limit, std::size_t max_bytes, bool at_least_one) const;

  topic_partition name_;
  log_options options_;
  offset log_start_;
  deletion deletion_; // each is pending while it lies above log_start_
  eviction eviction_;
  offset flushed_end_;
  offset durable_end_;
  offset settled_end_{std::numeric_limits<std::int64_t>::max()};
  offset stored_settled_; // at the last store_settled(), or in the recovered checkpoint
  offset log_end_;
  offset handed_end_;                // up to here the journal was given everything, or told that it is flushed
  std::uint64_t handed_bytes_ = 0;   // that it was given since it had everything the last time
  std::uint64_t unhanded_bytes_ = 0; // [handed_end_, log_end_)
  bool flush_failed_ = false;        // the last one: then the journal is tried
  bool may_be_cut_ = false;
  bool is_cached_ = false;             // the last batch came by append_cached()
  offset sync_end_;                    // what lies behind need not become durable yet
  bool prefers_bypass_ = false;        // as of the last append, so that next_for_journal() and next_flush() agree
  std::vector<segment_info> segments_; // as far as they are synced
  std::uint64_t segments_size_bytes_ = 0;
  std::uint64_t index_gap_bytes_ = 0;
  timestamp_ms unflushed_since_ = no_timestamp;
  log_tail tail_;
  epoch_cache epochs_;
  producer_state producers_;
  transaction_index transactions_;
  std::optional<outstanding_order> outstanding_;
  bool is_cutting_ = false;
  bool must_report_whole_ = true;        // the flusher may have a state that the tracked changes do not start from
  bool has_forgotten_producers_ = false; // since the last order
  std::uint64_t compaction_round_ = 0;
  timestamp_ms compaction_rests_until_ = no_timestamp;
  std::vector<compaction_mark> compacted_;
  std::optional<compaction_state> compaction_;
  std::optional<segment_name> sealed_;
};

} // namespace troupe::storage
