// The log on this node, in any role. Every change to it goes through this class, which sends the resulting work to the
// journal, the flusher and the log cleaner, and accounts for the log's memory.
#pragma once

#include "actors/partition/features/caching/write_cache.hpp"
#include "actors/partition/partition_context.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace troupe {

/// `options` with what the topic says in its place.
storage::log_options log_options_of(const metadata::topic_options& topic, storage::log_options options);

class local_replica {
public:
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

  // --- the whole log, with what only the object store has ---

  /// As clients see it.
  offset log_start() const;
  /// Whether a client's read from `from` is one for the object store.
  bool is_remote(offset from) const { return from >= log_start() && from < log_->log_start(); }
  tier::remote_log remote() const { return {context_.role.state.tier, manifest_}; }
  /// The manifest of the current tier state, or null. Without it, epochs below the local log are unknown.
  void set_manifest(tier::manifest_ptr committed) { manifest_ = std::move(committed); }
  /// While the store lacks what it should have, the local records stay.
  void doubt_store(bool doubts) { doubts_store_ = doubts; }
  bool knows_remote_epochs() const { return manifest_ && !manifest_->epochs.empty() && context_.tier().is_tiered(); }
  /// False if the epoch ended below the local log, and the manifest that says where is not loaded.
  bool knows_end_of(leader_epoch epoch) const {
    auto last_remote = log_->log_start() - 1;
    return !is_remote(last_remote) || knows_remote_epochs() || epoch < leader_epoch{0}
           || epoch >= log_->epoch_at(last_remote);
  }
  storage::epoch_end end_offset_for(leader_epoch epoch) const;
  leader_epoch epoch_at(offset at) const;
  /// Removes what the metadata say is deleted, and uploaded segments while the disk is filling.
  void follow_tier(bool leads);
  /// Starts to remove the local records below `end`. False unless the object store has them all.
  bool evict_uploaded(offset end);
  /// The disk is filling, and the oldest segment is worth removing but not wholly uploaded.
  bool awaits_upload_for_space() const;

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
  /// Whether this is a new replica's partial copy that the current leader may be unable to continue: before this
  /// replica was added, that leader may have removed the tombstones and transaction markers for the copied records.
  bool may_miss_markers() const;

  // --- the journal and the flusher ---

  /// In memory only, until write_out().
  void append(bytes&& batch, const storage::batch_facts& facts, timestamp_ms now) {
    append_exposed(std::move(batch), facts, now, caches() ? std::optional{context_.now_ms()} : std::nullopt);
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
  /// Whether the last order to the flusher was to move the log start offset.
  bool ordered_deletion() const { return ordered_deletion_; }
  /// Gives the flusher its next order, after on_flushed().
  void continue_flushing(bool last_succeeded, bool leads);

  // --- write caching ---

  bool caches() const { return write_cache_ && write_cache_->is_open(); }
  /// What this replica may acknowledge: the durable records, and those that write caching has accepted.
  offset accepted_end() const;
  /// Starts to make all records durable.
  void sync();
  /// Starts or ends write caching, as the topic and the node allow.
  void review_caching();

  // --- retention, deletion and compaction ---

  /// Notes what is due. Sends nothing, so it is safe during a truncation.
  void schedule_housekeeping(const housekeep& message);
  void run_housekeeping(bool leads);
  /// Takes effect with delete_if_due(). errc::offset_out_of_range above the high watermark.
  result<void> delete_before(offset before);
  void delete_if_due() { send_order(log_->next_deletion(high_watermark_)); }
  /// Why the outstanding order moves the log start offset, for the node's log.
  std::string_view deletion_cause() const;
  void forget_deletions() { log_->forget_deletions(); }
  void on_compacted(segment_compacted& message);
  void replace_compacted() { send_order(log_->next_replacement()); }

  // --- the steps of a log_truncation ---

  /// Stops waiting for the journal. Only before a truncation of the whole log.
  void abandon_writes();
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
  offset removable_end() const;
  void compact_if_due();
  void account_for_unflushed();
  std::uint64_t cache_footprint() const;

  const partition_context& context_;
  std::optional<storage::partition_log> log_;
  std::unique_ptr<write_cache> write_cache_;
  tier::manifest_ptr manifest_;
  bool doubts_store_ = false;
  offset tiered_end_;            ///< at the last follow_tier()
  std::int64_t evict_at_ms_ = 0; ///< the disk is measured again before another segment goes
  offset high_watermark_;
  offset replicated_end_;
  node_id source_ = metadata::no_leader; ///< of the last replicated batch, if this process knows it
  bool is_new_ = false;                  ///< the log started empty, and has not been in sync since
  bool has_room_ = true;                 ///< in the journal
  cache_budget::share_ptr memory_;
  std::optional<unflushed_budget::account> unflushed_;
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
