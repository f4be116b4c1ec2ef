// What a partition and the three disk actors (journal, flusher, reader) say to each other, and what the partition
// manager tells its partitions.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/interface/mirror_messages.hpp"
#include "actors/interface/peer_messages.hpp"
#include "actors/interface/session_messages.hpp"
#include "actors/scheduler/posted_job.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metrics/partition_table.hpp"
#include "runtime/replication/leader_core.hpp"
#include "runtime/storage/disk_orders.hpp"
#include <troupe/error.hpp>

#include <optional>
#include <utility>
#include <vector>

namespace troupe::storage {
class io_scheduler;
}

namespace troupe {

// --- to a partition ---

/// The journal has everything below `end`.
struct journal_durable {
  offset end; ///< no_offset: nothing has become durable, but the spool has taken more batches
};

/// The journal has no room (or has room again): refuse new batches until told otherwise.
struct journal_room {
  bool available = false;
};

/// The answer to a flush_order.
struct flush_done {
  result<storage::flush_result> outcome;
};

/// A search by time went through the segments that it was given: go on behind them.
struct search_missed {
  request_tag tag;
  timestamp_ms timestamp;
  offset next;
  partition_client reply_to;
  offset limit = offset{std::numeric_limits<std::int64_t>::max()}; ///< of the search
};

/// A search for the largest timestamp went through the segment that it was given, and found nothing as large as what is
/// known: that is the answer.
struct max_timestamp_known {
  request_tag tag;
  storage::timestamp_position known;
  partition_client reply_to;
  bool read_committed = false;
};

/// The log is to be written to its segments, so that the journal's oldest file can be recycled.
struct flush_now {
  bool spares_unsettled = false; ///< what is not committed yet may wait, as it could have to be cut off there
};

/// Time passes: flush what is old, free memory that is not used, and, if told so, remove what has expired.
struct housekeep {
  bool expire = false;
};

/// What the metadata say of the partition: who leads and follows, in sync or not.
struct partition_role {
  metadata::partition state;
  std::vector<replication::known_broker> brokers; ///< those with replicas, as far as they are known
  replication::broker_epoch self_epoch = replication::no_broker_epoch;
  bool has_leader = true; ///< for a former replica, whose `state` names none
};

/// A follower asks; answered through the peer gate, some time.
struct replica_asked {
  replication::replica_fetch fetch;
};

/// The leader answers; the records are in `body`.
struct replica_answered {
  replication::replica_records answer;
  bytes body;
};

/// From the leader.
struct replicated_end_told {
  replication::replicated_end what;
};

/// A connection between this node and another one with a replica came or went.
struct replica_connection {
  node_id node;
  bool connected = false;
};

/// What became of an isr_proposed. `state` and the minimum count only if it was accepted.
struct isr_answered {
  leader_epoch epoch;
  std::uint64_t attempt = 0;
  bool accepted = false;
  replication::partition_state state;
  std::int32_t min_insync_replicas = 1;
};

class replica_refill;

/// The replica is neither in sync nor eligible in that leader epoch, and is to set its log aside. It is repeated until
/// the refill has an outcome.
struct refill_order {
  leader_epoch epoch;
  std::shared_ptr<replica_refill> refill;
};

/// The answer to a cut_order.
struct cut_done {
  result<storage::segment_cut_result> outcome;
};

/// A read failed somewhere in these offsets. The partition checks the disk before it believes that.
struct rot_found {
  storage::segment_rot where;
};

/// The answer to a check_order.
struct check_done {
  result<storage::segment_findings> outcome;
};

struct scan_step_done {
  std::uint64_t round = 0;
  storage::scan_progress progress;
};

using scan_client = caf::typed_actor<caf::reacts_to<scan_step_done>>;

/// From the log scanner. It replaces a step that has not been answered.
struct scan_step {
  std::uint64_t round = 0; ///< comes back
  storage::scan_range range;
  offset corrupt_from; ///< these offsets were corrupt before the node restarted
  offset corrupt_end;
  scan_client reply_to;
};

/// Another replica has lost something, and asks for it.
struct repair_asked {
  node_id from;
  replication::repair_fetch fetch;
};

/// What this one had lost; the records are in `body`.
struct repair_answered {
  node_id from;
  replication::repair_records answer;
  bytes body;
};

/// INTERNAL: the answer should have come.
struct repair_late {
  std::uint64_t round = 0;
};

/// Another node passes on what a producer sent to the leader of before.
struct late_append_asked {
  node_id from;
  replication::late_append what;
  bytes batch;
};

/// What became of a batch that this replica had passed on.
struct late_append_answered {
  replication::late_appended answer;
};

/// INTERNAL: that answer should have come.
struct late_append_overdue {
  std::uint64_t round = 0;
};

/// The answer to a patch_order.
struct patch_done {
  std::uint64_t round = 0;
  result<void> outcome;
};

/// The log cleaner has written a segment; or there are no more to come, since something went wrong.
struct segment_compacted {
  std::uint64_t round = 0; ///< of the order; 0: whatever was ordered
  result<storage::compacted_segment> segment;
};

/// The topic's configuration changed.
struct options_changed {
  metadata::topic_options options;
};

/// Memory is short: give back so much of what is flushed, the oldest first.
struct give_back_memory {
  std::int64_t size_bytes = 0;
};

/// INTERNAL: everything that partitions are told.
using partition_internal = partition_actor::extend<
    caf::reacts_to<journal_durable>, caf::reacts_to<journal_room>, caf::reacts_to<flush_done>,
    caf::reacts_to<delete_records_request>, caf::reacts_to<partition_size_request>,
    caf::reacts_to<active_producers_request>, caf::reacts_to<max_timestamp_known>, caf::reacts_to<search_missed>,
    caf::reacts_to<flush_now>, caf::reacts_to<housekeep>, caf::reacts_to<partition_role>,
    caf::reacts_to<options_changed>, caf::reacts_to<give_back_memory>, caf::reacts_to<replica_asked>,
    caf::reacts_to<replica_answered>, caf::reacts_to<replica_connection>, caf::reacts_to<isr_answered>,
    caf::reacts_to<cut_done>, caf::reacts_to<rot_found>, caf::reacts_to<repair_asked>, caf::reacts_to<repair_answered>,
    caf::reacts_to<repair_late>, caf::reacts_to<patch_done>, caf::reacts_to<segment_compacted>,
    caf::reacts_to<late_append_asked>, caf::reacts_to<late_append_answered>, caf::reacts_to<late_append_overdue>,
    caf::reacts_to<replicated_end_told>, caf::reacts_to<check_done>, caf::reacts_to<scan_step>,
    caf::reacts_to<transaction_reply>, caf::reacts_to<fetch_reply>, caf::reacts_to<posted_job>,
    caf::reacts_to<mirror_request>, caf::reacts_to<replication::remembered_producers>,
    caf::reacts_to<replication::producer_pressure>, caf::reacts_to<replication::eviction_request>,
    caf::reacts_to<refill_order>>;

/// A partition as it is on disk, for an actor that takes the place of one that died.
struct partition_recalled {
  topic_partition partition;
  result<storage::recovered_partition> state;
  bool lost_some = false; ///< of what it had handed over: there was no room for it
};

using recall_client = caf::typed_actor<caf::reacts_to<partition_recalled>>;

/// Asks for that: first the flusher, which writes what it knows, then the disk, which reads it back.
struct recall_partition {
  topic_partition partition;
  recall_client reply_to;
};

// --- to the disk (journal) ---

/// Makes a batch durable, or, with an empty one, that `flushed` is where segments end, or else that the partition is
/// cut to `base_offset`. Appends of one partition become durable in the order in which they were sent, except that a
/// cut withdraws those that are not written yet.
struct journal_append {
  topic_partition partition;
  offset base_offset;
  offset next_offset;
  bytes batch;
  partition_internal reply_to;
  std::optional<storage::segments_end> flushed = {};

  bool is_cut() const { return batch.empty() && !flushed; }
};

/// These partitions have everything below these offsets in synced segments, by a durable checkpoint.
struct segments_synced {
  std::vector<std::pair<topic_partition, offset>> ends;
};

/// These partitions were deleted.
struct partitions_forgotten {
  std::vector<topic_partition> partitions;
  std::uint64_t removal = 0; ///< for the disk: segment_store::last_removal()
};

/// Says who is to be told when the journal wants a partition to flush, before its first append.
struct journal_member {
  topic_partition partition;
  partition_internal reply_to;
};

/// INTERNAL: the disk to itself: write what has gathered; look whether there is nothing to do.
struct commit_group {};
struct idle_check {};
struct older_files_due {}; ///< what the files behind the newest one hold is committed by now, and can be flushed

using disk_actor =
    caf::typed_actor<caf::reacts_to<journal_append>, caf::reacts_to<journal_member>, caf::reacts_to<segments_synced>,
                     caf::reacts_to<partitions_forgotten>, caf::reacts_to<recall_partition>,
                     caf::reacts_to<commit_group>, caf::reacts_to<idle_check>, caf::reacts_to<older_files_due>>;

// --- to the flusher ---

struct flush_order {
  storage::flush_request request;
  partition_internal reply_to;
};

/// Takes the end of a partition away. The answer comes when no crash can bring it back.
struct cut_order {
  storage::segment_cut request;
  partition_internal reply_to;
  std::optional<storage::aside_request> aside = {}; ///< if set, this is the step before the cut, and nothing is cut
};

/// Puts batches back where a segment has rotted.
struct patch_order {
  storage::segment_patch patch;
  std::uint64_t round = 0; ///< comes back
  partition_internal reply_to;
};

/// The partitions' files are to be removed: their topic is no more.
struct remove_partitions {
  std::vector<topic_partition> partitions;
  storage::aside_request aside = {}; ///< comes first
};

/// INTERNAL: the flusher to itself: carry out what has gathered.
struct flush_group {
  bool alarm = false; ///< sent by the clock
};

using flusher_actor =
    caf::typed_actor<caf::reacts_to<flush_order>, caf::reacts_to<cut_order>, caf::reacts_to<patch_order>,
                     caf::reacts_to<remove_partitions>, caf::reacts_to<recall_partition>, caf::reacts_to<flush_group>>;

// --- to the reader ---

/// Reads batches from segments and completes and sends `reply` with them.
struct read_order {
  storage::segment_read read;
  fetch_reply reply;
  partition_client reply_to;
  metrics::partition_counters_ptr counters = nullptr; ///< of the partition: what was read is added
  partition_internal owner = {};                      ///< hears of rot
  disk_allowance allowance = nullptr;                 ///< of the request; used up: nothing is read
  /// The consumer's request. It goes back to `owner`, with a later offset, if the segments held only empty batches.
  std::optional<fetch_request> fetch = {};
  storage::finished_transactions aborted = {}; ///< for a read_committed fetch
};

/// Finds the first record with a timestamp of at least that; answers the client, or the partition with search_missed.
struct search_order {
  storage::segment_time_search search;
  request_tag tag;
  partition_client reply_to;
  partition_internal partition;
};

/// Finds the record with the largest timestamp in the one batch that `read` asks for.
struct stamp_order {
  storage::segment_read read; ///< from the offset below which records do not count
  request_tag tag;
  partition_client reply_to;
  partition_internal partition = {}; ///< hears of rot
};

/// Verifies segments, or rebuilds an index.
struct check_order {
  storage::segment_check check;
  partition_internal reply_to;
};

/// Whoever takes orders to read; partitions_forgotten: forgets what it holds of these.
using reader_actor =
    caf::typed_actor<caf::reacts_to<read_order>, caf::reacts_to<search_order>, caf::reacts_to<stamp_order>,
                     caf::reacts_to<check_order>, caf::reacts_to<partitions_forgotten>>;

/// INTERNAL: the reader to its keeper: one order more is done.
struct order_done {};

using reader_keeper_actor = reader_actor::extend<caf::reacts_to<order_done>>;

// --- to the log cleaner, through the partition manager ---

struct compaction_wanted {
  storage::compaction_order order;
  partition_internal reply_to;
  /// The partition's data directory and its scheduler, if they are not those of the cleaner's options.
  std::string directory = {};
  std::shared_ptr<storage::io_scheduler> scheduler = {};
};

/// INTERNAL: the log cleaner to itself.
struct compact_on {};

using compaction_sink = caf::typed_actor<caf::reacts_to<compaction_wanted>>;
using log_cleaner_actor = compaction_sink::extend<caf::reacts_to<compact_on>>;

// --- to the partition manager ---

/// A leader asks the controller for another in-sync set.
struct isr_proposed {
  topic_partition partition;
  leader_epoch epoch;
  replication::isr_proposal proposal;
};

/// INTERNAL: the manager to itself.
struct housekeeping_tick {};
struct proposals_due {};

/// A data directory has failed, or a replica is to move: the directory_board says which.
struct directories_changed {};

using isr_proposal_sink = caf::typed_actor<caf::reacts_to<isr_proposed>>;

using partition_manager_actor =
    caf::typed_actor<caf::reacts_to<metadata_update>, caf::reacts_to<view_subscription>,
                     caf::reacts_to<housekeeping_tick>, caf::reacts_to<partition_recalled>,
                     caf::reacts_to<peer_received>, caf::reacts_to<peer_status>, caf::reacts_to<isr_proposed>,
                     caf::reacts_to<proposals_due>, caf::reacts_to<controller_reply>, caf::reacts_to<compaction_wanted>,
                     caf::reacts_to<directories_changed>>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::journal_durable)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::journal_room)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::flush_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::search_missed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::max_timestamp_known)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::flush_now)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::housekeep)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::refill_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_role)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replica_asked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replica_answered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replica_connection)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::isr_answered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cut_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cut_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::rot_found)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::check_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::check_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::scan_step)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::scan_step_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::repair_asked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::repair_answered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::repair_late)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::late_append_asked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::late_append_answered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replicated_end_told)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replication::remembered_producers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replication::producer_pressure)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::replication::eviction_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::late_append_overdue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::patch_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::patch_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::segment_compacted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::compaction_wanted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::compact_on)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::isr_proposed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::proposals_due)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::directories_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::options_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::give_back_memory)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::journal_append)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::segments_synced)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partitions_forgotten)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::journal_member)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::commit_group)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::idle_check)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::older_files_due)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::flush_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remove_partitions)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::flush_group)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::read_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::search_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::stamp_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::order_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::partition_recalled)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::recall_partition)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::housekeeping_tick)
