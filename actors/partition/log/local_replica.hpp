// The log on this node, in any role. Every change to it goes through this class, which sends the resulting work to the
// journal, the flusher and the log cleaner, and accounts for the log's memory.
#pragma once

#include "actors/partition/log/deferred_sync.hpp"
#include "actors/partition/log/whole_log.hpp"
#include "actors/partition/partition_context.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace troupe {

class local_replica {
public:
  static constexpr std::string_view delete_records_cause = "DeleteRecords";

  /// It starts as the log of a plain topic. Features add to it with set_whole() and deferred().
  explicit local_replica(const partition_context& context) : context_(context) {}
  local_replica(const local_replica&) = delete;
  local_replica& operator=(const local_replica&) = delete;
  ~local_replica();

  /// Precedes every other call.
  void open(storage::recovered_partition recovered);
  /// Joins the cache budget and the journal, after the first role has been applied.
  void attach();
  void options_changed();
  void assignment_changed();
  const storage::partition_log& log() const { return *log_; }

  // --- the log as clients see it ---

  /// Null if that is the local log.
  whole_log* whole() const { return whole_.get(); }
  void set_whole(std::unique_ptr<whole_log> whole) { whole_ = std::move(whole); }
  offset log_start() const { return whole_ ? whole_->start() : log_->log_start(); }
  bool knows_end_of(leader_epoch epoch) const { return !whole_ || whole_->knows_end_of(epoch); }
  storage::epoch_end end_offset_for(leader_epoch epoch) const;
  leader_epoch epoch_at(offset at) const { return whole_ ? whole_->epoch_at(at) : log_->epoch_at(at); }

  // --- replication ---

  /// Maintained by the current role, and kept between roles.
  offset high_watermark() const { return high_watermark_; }
  offset last_stable() const { return log_->last_stable(high_watermark_); }
  offset readable_end(bool read_committed) const { return read_committed ? last_stable() : high_watermark_; }
  void restore_transactions(storage::transaction_index rebuilt) { log_->restore_transactions(std::move(rebuilt)); }
  void doubt_transactions() { log_->doubt_transactions(); }
  void set_high_watermark(offset at) { high_watermark_ = at; }
  /// Records below `end` will not be truncated.
  void settle(offset end) { log_->settle(end); }
  void start_epoch(leader_epoch epoch) { log_->start_epoch(epoch); }
  void stop_leading() { log_->stop_leading(); }
  /// Every replica has the log below `end`. Holds for the current role.
  void set_replicated_end(offset end) { replicated_end_ = end; }
  void copied_from(node_id leader) { source_ = leader; }
  /// Whether the log started empty, and has not been in sync since.
  bool is_new() const { return is_new_; }
  /// Whether this is a new replica's partial copy that the current leader may be unable to continue: before this
  /// replica was added, that leader may have removed the tombstones and transaction markers for the copied records.
  bool may_miss_markers() const;

  // --- the journal and the flusher ---

  /// In memory only, until write_out().
  void append(bytes&& batch, const storage::batch_facts& facts, timestamp_ms now) {
    append_exposed(std::move(batch), facts, now, defers_syncs() ? std::optional{context_.now_ms()} : std::nullopt);
  }
  /// For a batch that may have been acknowledged without this replica, at the earliest at `exposed_ms`.
  void append_exposed(bytes&& batch, const storage::batch_facts& facts, timestamp_ms now,
                      std::optional<std::int64_t> exposed_ms);
  void write_out();
  void mark_durable(offset end);
  bool has_room() const {
    return has_room_ && context_.environment.cache->unflushed().pressure() != write_pressure::refuse;
  }
  void set_room(bool available) { has_room_ = available; }
  void flush_if_due();
  void seal(storage::segment_name segment) { log_->seal(segment); }
  void flush(flush_now how);
  void on_flushed(const flush_done& message);
  bool has_flush_failed() const { return flush_failed_; }
  /// Whether the last order to the flusher was to move the log start offset.
  bool ordered_deletion() const { return ordered_deletion_; }
  /// Gives the flusher its next order, after on_flushed().
  void continue_flushing(bool last_succeeded, bool leads);

  // --- deferred syncs ---

  bool defers_syncs() const { return deferred_ && deferred_->is_open(); }
  /// What this replica may acknowledge: the durable records, and those whose sync is deferred.
  offset accepted_end() const;
  /// Starts to make all records durable.
  void sync();
  /// The replica keeps it until stop_deferring(), and afterwards until its batches are durable.
  std::unique_ptr<deferred_sync>& deferred() { return deferred_; }
  /// Right after open(), with deferred() set: appends what an earlier actor had accepted and not synced.
  void restore_deferred(std::vector<storage::tail_batch> batches);
  void stop_deferring();

  // --- retention, deletion and compaction ---

  /// Notes what is due. Sends nothing, so it is safe during a truncation.
  void schedule_housekeeping(const housekeep& message);
  void run_housekeeping(bool leads);
  /// Outside the schedule, because more may be removable.
  void check_retention(bool leads);
  /// Takes effect with delete_if_due(). errc::offset_out_of_range above the high watermark.
  result<void> delete_before(offset before);
  /// Starts to remove this replica's copy only. False above the high watermark.
  bool evict_copy(storage::eviction wanted);
  void delete_if_due() { send_order(log_->next_deletion(high_watermark_)); }
  /// Why the outstanding order moves the log start offset, for the node's log.
  std::string_view deletion_cause() const;
  /// The deletion_cause() of what a leader deletes on request. `cause` is a literal.
  void name_deleter(std::string_view cause) { deleter_ = cause; }
  void forget_deletions() { log_->forget_deletions(); }
  void on_compacted(segment_compacted& message);
  void replace_compacted() { send_order(log_->next_replacement()); }

  // --- idempotent producers: see docs/design/memory.md ---

  /// Right before the append of an unknown producer's batch. Needs the producer pool.
  void attribute_producer(producer_id producer, std::uint64_t user);
  /// Applies to the next eviction only.
  void limit_producer_idleness(std::int64_t idle_ms) { idle_limit_ms_ = std::min(idle_limit_ms_, idle_ms); }
  /// Grows whenever this replica decides to forget producers.
  std::uint64_t producer_expiries() const { return producer_expiries_; }
  /// Because the leader has. The pool may count it until release_forgotten_producers().
  void forget_producer(producer_id producer) { log_->forget_producer(producer); }
  void release_forgotten_producers();

  // --- the steps of a log_truncation ---

  /// Stops waiting for the journal. Only before a truncation of the whole log.
  void abandon_writes();
  /// Only before a truncation of the whole log to offset 0.
  void start_over();
  std::optional<storage::segment_cut> truncate(offset end) { return log_->truncate(end); }
  void on_truncated(const cut_done& message) { log_->on_cut(message.outcome); }
  void begin_at(offset start, storage::log_origin origin) { send_order(log_->begin_with(start, std::move(origin))); }

  // --- memory and metrics ---

  /// Marks the cache as recently used.
  void touch() { memory_->used_at_ns.store(context_.now_ns(), std::memory_order_relaxed); }
  void evict(std::int64_t size_bytes);
  void account_for_memory(bool leads);
  void publish_metrics() const;

private:
  void request_sync();
  void send_order(std::optional<storage::flush_request> order);
  void expire_if_due(bool leads);
  void compact_if_due();
  void account_for_unflushed();
  void account_for_producers();
  std::size_t expire_producers(std::int64_t idle_ms);
  bool decides_on_producers() const;
  void evict_producers();
  std::uint64_t cache_footprint() const;

  const partition_context& context_;
  std::optional<storage::partition_log> log_;
  std::unique_ptr<whole_log> whole_;
  std::unique_ptr<deferred_sync> deferred_;
  std::string_view deleter_ = delete_records_cause;
  offset high_watermark_;
  offset replicated_end_;
  node_id source_ = metadata::no_leader; ///< of the last replicated batch, if this process knows it
  bool is_new_ = false;
  bool has_room_ = true; ///< in the journal
  cache_budget::share_ptr memory_;
  std::optional<unflushed_budget::account> unflushed_;
  std::int64_t pooled_producers_ = 0; ///< what the producer pool counts for this replica
  std::int64_t pooled_bytes_ = 0;
  std::int64_t next_eviction_at_ = 0; ///< a number of producers
  std::int64_t idle_limit_ms_ = INT64_MAX;
  std::uint64_t producer_expiries_ = 0;
  std::vector<std::pair<producer_id, std::uint64_t>> producer_users_;
  bool flush_failed_ = false;
  bool ordered_deletion_ = false;
  offset flush_until_; ///< flushing goes on, whatever is due, until here
  /// A retention check stays due until the flusher is free for it.
  enum class retention_check : std::uint8_t {
    idle,
    due,
    flushing, ///< expired batches are moved to a segment first
    removing,
    failed, ///< due again at the next housekeeping
  } retention_ = retention_check::idle;
};

} // namespace troupe
