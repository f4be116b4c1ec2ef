// What the controller is asked to decide, and its answers.
#pragma once

#include "runtime/metadata/compiled_variant.hpp"
#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/metadata/link_commands.hpp"
#include "runtime/metadata/records.hpp"
#include <troupe/error.hpp>

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::metadata {

/// The producer ids that are given away at a time.
constexpr std::int32_t producer_ids_block_size = 1000;

/// Gives a new cluster its id; a cluster that has one keeps it.
struct form_cluster {
  std::string cluster_id; // empty: a random one
};
struct form_cluster_reply {
  std::string cluster_id;
};

/// A broker starts. Whatever was known of an earlier incarnation is fenced off: its partitions get new
/// leaders, or a new leader epoch where nobody else can lead.
struct register_broker {
  node_id node;
  broker_incarnation incarnation;
  std::vector<endpoint> endpoints; // one named peer_listener tells where other nodes reach it
  std::optional<std::string> rack;
  /// True: the broker leads nothing until its heartbeats say that it has caught up. False: it is ready to
  /// serve at once.
  bool fenced = true;
  std::string cluster_id = {}; // empty: it does not know yet
  /// Everything that its earlier incarnations had on disk is still there. Otherwise it counts neither as in
  /// sync nor as eligible (KIP-966), even where it was the last. Kafka asks for a clean shutdown here; where
  /// acknowledged means durable, a recovery that found the journal whole and the directory the same will do.
  bool storage_kept = false;
  /// That its directory names. A broker has its epoch there before it says that it can serve; so where it has served in
  /// a later one, the directory is an older copy, and `storage_kept` means nothing. 0: not known.
  broker_epoch last_epoch = {};
};
/// The registration of a broker that stopped uncleanly while it used write caching.
struct register_unsynced_broker {
  register_broker broker;
  std::vector<topic_id> topics; ///< its replicas of these may lack acknowledged records; empty: of any topic
};
/// invalid_request: bad endpoints. wrong_cluster. duplicate_broker: a live process has the node id.
struct register_broker_reply {
  error what; // errc::none: registered
  broker_epoch epoch;
  bool is_older_copy = false; // the broker's directory
};

/// A broker is alive (KIP-631).
struct broker_heartbeat {
  node_id node;
  broker_epoch epoch;
  metadata_version version;    // of the image that it has
  bool wants_fence = false;    // it cannot serve
  bool wants_shutdown = false; // it would like to stop: leaderships go to others first
};
/// Errors: unknown_broker, stale_broker_epoch: it has to register anew.
struct broker_heartbeat_reply {
  error what;
  bool is_fenced = true;
  bool should_shutdown = false; // nobody waits for it any more
  bool is_caught_up = false;    // it has its own registration
};

/// Errors: unknown_broker, stale_broker_epoch.
struct fence_broker {
  node_id node;
  broker_epoch epoch;
};
struct unfence_broker {
  node_id node;
  broker_epoch epoch;
};
struct fencing_reply {
  error what; // errc::none: done
};

/// A broker's disk has had no room for a while, or has had some again; told now and then for as long as it has none.
/// Answered with a fencing_reply.
struct report_room {
  node_id node;
  broker_epoch epoch;
  bool has_room = true;
};

/// A broker is sick. Repeat it about once a second while that lasts, because other replicas may catch up meanwhile.
/// The cause network does not replace another cause. Answered with a fencing_reply.
/// Errors: unknown_broker, stale_broker_epoch.
struct report_sickness {
  node_id node;
  broker_epoch epoch;
  sickness what;
  bool recovered = false; ///< from `what.cause`; a sickness with another cause stays
};

/// The nodes that a node is connected with, sent after each change and to each new active controller. Answered with a
/// fencing_reply.
struct report_connections {
  node_id node;
  std::vector<node_id> connected;
};

/// Forgets a broker for good. Errors: unknown_broker; invalid_request: it is alive.
struct unregister_broker {
  node_id node;
};
struct unregister_broker_reply {
  error what;
};

struct in_sync_member {
  node_id node;
  broker_epoch epoch; // under which it fetches from the leader (KIP-903); -1: not known
  friend bool operator==(const in_sync_member&, const in_sync_member&) = default;
};

/// A leader changes in-sync sets.
struct alter_partition {
  struct item {
    topic_id topic;
    partition_id partition;
    troupe::leader_epoch leader_epoch;
    metadata::partition_epoch partition_epoch;
    std::vector<in_sync_member> isr;
  };
  node_id leader;
  broker_epoch epoch;
  std::vector<item> partitions;
};
/// One for each partition asked for, in that order. Errors: unknown_topic_id, unknown_topic_or_partition,
/// fenced_leader_epoch, unknown_leader_epoch, not_leader, stale_partition_epoch (somebody was faster: wait
/// for the metadata), invalid_request, ineligible_replica.
struct alter_partition_reply {
  struct item {
    topic_id topic;
    partition_id partition;
    error what; // errc::none: the rest is the state that holds now
    std::vector<node_id> isr;
    std::vector<node_id> elr;
    node_id leader = no_leader;
    troupe::leader_epoch leader_epoch;
    metadata::partition_epoch partition_epoch;
    std::int32_t min_insync_replicas = 0; // that goes with it
  };
  error what; // unknown_broker, stale_broker_epoch: no items
  std::vector<item> partitions;
};

/// The numbers are Kafka's (KIP-460).
enum class election_kind : std::int8_t { preferred = 0, unclean = 1 };

/// Errors: unknown_topic_or_partition, election_not_needed, preferred_leader_not_available,
/// eligible_leaders_not_available, busy (a replica has yet to report its log).
struct elect_leaders {
  election_kind kind = election_kind::preferred;
  std::optional<std::vector<named_partition>> partitions; // nothing: all that need it
};
/// One for each partition asked for, in that order; of all partitions: those that have or should have got
/// another leader.
struct elect_leaders_reply {
  struct item {
    named_partition partition;
    error what;
  };
  error what; // invalid_request: another kind of election
  std::vector<item> partitions;
};

/// KIP-455. Errors: unknown_topic_or_partition, invalid_replica_assignment, invalid_replication_factor,
/// no_reassignment.
struct alter_reassignments {
  struct item {
    named_partition partition;
    std::optional<std::vector<node_id>> replicas; // nothing: what is under way is cancelled
  };
  std::vector<item> partitions;
  bool may_change_factor = true;
};
struct alter_reassignments_reply {
  struct item {
    named_partition partition;
    error what;
  };
  std::vector<item> partitions;
};

struct config_entry {
  std::string key;
  std::optional<std::string> value;
};

struct new_topic {
  std::string name;
  std::int32_t partitions = -1;         // -1: the default
  std::int16_t replication_factor = -1; // -1: the default
  /// If not empty: the replicas of each partition, the preferred leader first. Then the two above must be -1.
  std::vector<std::pair<partition_id, std::vector<node_id>>> assignments;
  std::vector<config_entry> configs;
};

struct create_topics {
  std::vector<new_topic> topics;
  bool validate_only = false;
};
/// One for each topic asked for, in that order.
struct created_topic {
  std::string name;
  error what;  // errc::none: created; the rest is set only then
  topic_id id; // zero if validate_only
  std::int32_t partitions = -1;
  std::int16_t replication_factor = -1;
  std::vector<effective_config> configs;
};
struct create_topics_reply {
  std::vector<created_topic> topics;
};

struct topic_reference {
  std::string name; // used if the id is zero
  topic_id id;
};
struct delete_topics {
  std::vector<topic_reference> topics;
};
/// One for each topic asked for, in that order; name and id are filled in where they are known.
struct deleted_topic {
  std::string name;
  topic_id id;
  error what;
};
struct delete_topics_reply {
  std::vector<deleted_topic> topics;
};

struct more_partitions {
  std::string topic;
  std::int32_t total = 0; // how many there are to be
  /// The replicas of each new partition, in order; nothing: as the controller chooses.
  std::optional<std::vector<std::vector<node_id>>> assignments;
};
struct create_partitions {
  std::vector<more_partitions> topics;
  bool validate_only = false;
};
struct create_partitions_reply {
  struct item {
    std::string topic;
    error what;
  };
  std::vector<item> topics;
};

/// What has options; the numbers are Kafka's, except for actor and declaration.
enum class resource_kind : std::int8_t {
  topic = 2,
  broker = 4,
  client_metrics = 16,
  group = 32,
  actor = 64,
  declaration = 66
};
enum class config_operation : std::int8_t { set = 0, remove = 1, append = 2, subtract = 3 };

struct config_change {
  std::string key;
  config_operation operation = config_operation::set;
  std::optional<std::string> value; // needed by all but remove
};

struct altered_resource {
  resource_kind kind = resource_kind::topic; // any number: others are refused
  std::string name;                          // of a broker: its node id, or empty for all brokers
  std::vector<config_change> changes;
  bool replace = false; // what is not named goes back to its default
};

/// Errors: invalid_config (an unknown option, with the name that was probably meant, or a value that is not
/// allowed), invalid_request (not dynamic, named twice, no value), unknown_topic_or_partition, invalid_topic,
/// unknown_broker.
struct alter_configs {
  std::vector<altered_resource> resources;
  bool validate_only = false;
};
/// One for each resource asked for, in that order.
struct alter_configs_reply {
  struct item {
    resource_kind kind;
    std::string name;
    error what;
  };
  std::vector<item> resources;
};

struct allocate_producer_ids {};
/// The caller alone may give away [first, first + count).
struct allocate_producer_ids_reply {
  error what;
  producer_id first;
  std::int32_t count = 0;
};

/// Who votes on the metadata log, who only reads it, and how far they are.
struct describe_quorum {};
struct describe_quorum_reply {
  struct member {
    node_id node;
    bool votes = true;
    std::int64_t log_end = -1;       // the index behind its last entry; -1: not known
    std::int64_t last_heard_ms = -1; // wall clock; -1: the leader itself, or not known
    std::int64_t caught_up_ms = -1;  // when it last had everything, as far as it is known
    std::uint64_t disk = 0;          // the name of its metadata directory; 0: not known
  };
  error what;
  node_id leader{-1};
  std::int32_t epoch = 0; // the term
  std::int64_t high_watermark = 0;
  std::vector<member> members;
};

/// Gives a node that follows the metadata log a vote, or takes it away (KIP-853). Errors: already_exists,
/// not_found, invalid_argument, timed_out (the node lags behind, another change is under way, or too few
/// controllers live).
struct change_quorum {
  node_id node;
  std::uint64_t disk = 0; // of the node; 0: whichever it has
  bool adds = true;
  bool when_committed = true;
  std::int32_t timeout_ms = 5'000;
};
struct change_quorum_reply {
  error what;
};

/// The numbers are Kafka's (KIP-778).
enum class upgrade_kind : std::int8_t { upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };

struct feature_update {
  std::string feature;
  std::int16_t level = 0;
  upgrade_kind kind = upgrade_kind::upgrade; // any number: others are refused
};

/// Finalizes feature levels, all or none (KIP-584). Error: invalid_argument.
struct update_features {
  std::vector<feature_update> updates;
  bool validate_only = false;
};
struct update_features_reply {
  error what;
};

/// Changes ACLs, users and quotas, whose values the broker has validated.
/// Error: policy_violation (a limit of security_image.hpp).
struct alter_security {
  std::vector<acl_binding> new_acls = {};
  std::vector<acl_filter> acl_deletions = {};
  std::vector<credential_record> credentials = {};
  std::vector<quota_record> quotas = {};
};
struct alter_security_reply {
  error what = {};
  std::vector<std::vector<acl_binding>> deleted_acls = {}; ///< by filter
  std::vector<std::string> users_not_found = {}; ///< lack a credential that was to be removed, and are unchanged
};

enum class replica_state : std::uint8_t {
  offline, ///< its data directory has failed: it leaves the ISR and cannot be elected, but may return with its log
  lost,    ///< it is offline and will start with an empty log, so it is no longer eligible either
  online,  ///< it runs again and may join the ISR
};

/// A broker reports changes of its replicas. Answered with a fencing_reply.
struct report_replicas {
  struct item {
    topic_id topic;
    partition_id partition;
    replica_state state = replica_state::offline;
  };
  node_id node;
  broker_epoch epoch;
  std::vector<item> replicas;
};

/// A reassignment that a program computed: unlike alter_reassignments, it pins nothing. Answered with an
/// alter_reassignments_reply.
struct move_replicas {
  alter_reassignments what;
  move_cause cause = move_cause::manual;
};

/// All or nothing. Errors: unknown_topic_or_partition; invalid_request: an unknown broker, or too few brokers would
/// remain.
struct alter_placement {
  static constexpr partition_id every_partition{-1};

  std::vector<node_id> drain = {};
  std::vector<node_id> undrain = {};
  std::vector<named_partition> pin = {};
  std::vector<named_partition> unpin = {};
  bool validate_only = false;
};
struct alter_placement_reply {
  error what;
};

/// A broker's disk usage, as often as move_settings asks for it. Answered with a fencing_reply.
struct report_load {
  struct topic_sizes {
    topic_id id;
    std::vector<std::pair<partition_id, std::int64_t>> sizes; ///< of its replicas, in bytes
  };
  node_id node;
  broker_epoch epoch;
  std::int64_t capacity_bytes = 0; ///< of all its data directories; 0: unknown
  std::int64_t available_bytes = 0;
  std::vector<topic_sizes> topics = {};
};

/// What a broker sends in place of a bare report_load. This command and the next two are answered with a fencing_reply.
struct report_directory_load {
  report_load load;
  std::vector<std::int64_t> room_bytes = {}; ///< for more replicas, in each data directory that takes new ones
};

/// Only some of a broker's data directories are sick, or none if there is no cause. Ends any sickness that the broker
/// has reported before. Repeat it like report_sickness.
struct report_sick_directories {
  static constexpr std::size_t replicas_max = 40'000;

  node_id node;
  broker_epoch epoch;
  sickness what = {};
  std::vector<std::pair<topic_id, partition_id>> replicas = {}; ///< all in those directories
};

/// A broker's explicit authorizer_enable; see acl_rules.hpp. Answered with a fencing_reply. It is sent only from
/// metadata.version 16 on, which every controller that lacks this command refuses.
struct report_acl_rules {
  node_id node;
  broker_epoch epoch;
  bool is_enabled = false;
  std::string super_users = {};
  bool allows_if_no_acl = false;
};

/// Sets broker::cordoned.
struct report_cordon {
  node_id node;
  broker_epoch epoch;
  bool cordoned = true;
};

/// A broker's logs of the partitions that have no leader. Answered with a fencing_reply.
struct report_logs {
  struct item {
    topic_id topic;
    partition_id partition;
    troupe::leader_epoch leader_epoch; ///< of the partition
    troupe::leader_epoch last_epoch;   ///< of the log's last record
    offset end;
  };
  node_id node;
  broker_epoch epoch;
  std::vector<item> logs = {};
};

struct describe_moves {};
struct describe_moves_reply {
  move_status status;
};

/// Changes a partition's tier_state. Only its current leader may.
struct tier_commit {
  topic_id topic;
  partition_id partition;
  troupe::leader_epoch leader_epoch;
  /// Replaces the state whose sequence is `previous`, and no other. A start that was raised meanwhile stays.
  std::optional<tier_state> state = {};
  std::uint64_t previous = 0;
  /// Raises the start of whichever state there is.
  offset start{0};
  troupe::leader_epoch epoch_before_start = no_leader_epoch;
};

/// Commits that do not apply are dropped: a leader repeats one until its metadata decide it. Answered with a
/// fencing_reply.
struct commit_tiers {
  node_id node;
  broker_epoch epoch;
  std::vector<tier_commit> commits = {};
  std::vector<topic_id> purged = {}; ///< retired topics whose objects are gone
};

/// Raises partition::local_start, but not above the tiered end. Only the current leader may, and it repeats the command
/// until its metadata show the result. Answered with a fencing_reply.
struct commit_local_starts {
  struct item {
    topic_id topic;
    partition_id partition;
    troupe::leader_epoch leader_epoch;
    offset start;
  };
  node_id node;
  broker_epoch epoch;
  std::vector<item> starts = {};
};

/// Changes metadata_image::borrowings(). Items that do not apply are dropped, so the sender repeats the command until
/// its metadata show the result. Answered with a fencing_reply. Since metadata.version 15.
struct commit_borrowings {
  struct item {
    topic_id topic;
    partition_id partition;
    std::vector<std::string> folders = {};
    bool is_known = true;
    /// Of the leader that sends the item, and of the state that it describes. A survey sets neither, and never replaces
    /// what is recorded for a partition that exists.
    troupe::leader_epoch leader_epoch = no_leader_epoch;
    std::uint64_t sequence = 0;
  };
  node_id node;
  broker_epoch epoch;
  std::vector<item> items = {};
  std::optional<std::uint64_t> surveyed_era = {}; ///< these items complete the survey of that era
};

/// Has a topic copy the objects that it borrows from other clusters. Answered with a fencing_reply. Since
/// metadata.version 15.
struct copy_borrowed_objects {
  topic_id topic;
};

/// A leader has found a head that its partition's state, with this sequence, does not account for.
struct foreign_head {
  topic_id topic;
  partition_id partition;
  troupe::leader_epoch leader_epoch;
  std::uint64_t sequence = 0;
};

/// What a broker has seen in the object store. This command and the next are answered with a fencing_reply.
struct report_store {
  std::vector<store_claim> claims = {}; ///< the highest ones of one listing
  timestamp_ms listed_at{0};
  std::optional<std::uint64_t> used_generation = {}; ///< asks for the next one
  std::vector<foreign_head> heads = {};
};

/// Ends a detachment.
struct attach_store {
  std::uint64_t highest_generation = 0; ///< in the store, when the operator decided
};

/// An attachment that also records whose histories the operator has given up.
struct abandon_histories {
  static constexpr const char* kind = "writer"; ///< in metadata_image::deleted_names()

  attach_store attach;
  std::vector<writer_token> writers = {};
};

/// Changes metadata_image::restore_holds(), all or nothing. An entry that another restore holds is taken over. This
/// command and the next are answered with a fencing_reply, and are sent only from metadata.version 16 on.
struct alter_restore_holds {
  std::string command; ///< that finishes the restore
  std::vector<std::string> held = {};
  std::vector<std::string> released = {};
};

/// A leader refuses writes because of the hold with this token, and its logs of these partitions end at offset 0.
struct report_empty_partitions {
  node_id node;
  topic_id topic;
  std::uint64_t token = 0;
  std::vector<std::pair<partition_id, troupe::leader_epoch>> partitions = {};
};

/// Creates a topic whose partitions have records in the object store, in place of one that is_replaceable(). Answered
/// with a create_topics_reply.
struct restore_topic {
  struct item {
    partition_id partition;
    troupe::leader_epoch leader_epoch; ///< the last one of the source; the partition starts above it
    tier_state state;
  };
  new_topic topic;
  std::vector<item> partitions = {};
  producer_id next_producer_id{0}; ///< no lower id is allocated afterwards
  bool validate_only = false;
};

/// The position in these lists is the tag on the wire (commands_archive.hpp): new ones go to the end.
struct command
    : compiled_variant<std::variant<
          form_cluster, register_broker, fence_broker, unfence_broker, create_topics, delete_topics, create_partitions,
          alter_configs, allocate_producer_ids, broker_heartbeat, unregister_broker, alter_partition, elect_leaders,
          alter_reassignments, describe_quorum, change_quorum, report_room, update_features, alter_security,
          report_sickness, report_replicas, report_connections, move_replicas, alter_placement, report_load,
          describe_moves, register_unsynced_broker, commit_tiers, restore_topic, alter_link, sync_link, commit_mirrors,
          report_logs, report_directory_load, report_sick_directories, report_cordon, report_store, attach_store,
          abandon_histories, commit_local_starts, commit_borrowings, copy_borrowed_objects, report_acl_rules,
          alter_restore_holds, report_empty_partitions>> {
  using compiled_variant::compiled_variant;
};
struct reply
    : compiled_variant<
          std::variant<form_cluster_reply, register_broker_reply, fencing_reply, create_topics_reply,
                       delete_topics_reply, create_partitions_reply, alter_configs_reply, allocate_producer_ids_reply,
                       broker_heartbeat_reply, unregister_broker_reply, alter_partition_reply, elect_leaders_reply,
                       alter_reassignments_reply, describe_quorum_reply, change_quorum_reply, update_features_reply,
                       alter_security_reply, alter_placement_reply, describe_moves_reply, link_reply>> {
  using compiled_variant::compiled_variant;
};

} // namespace troupe::metadata
