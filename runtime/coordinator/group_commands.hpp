// What a group's coordinator is asked, and its answers: groups of all protocols, and committed offsets.
// Every command is for one group, whose id travels beside it.
//
// An answer comes with an errc. Where that is not none the answer itself means nothing, if its comment does not say
// otherwise. Any command may be refused with coordinator_loading, not_coordinator, coordinator_not_available (clients
// try again), and invalid_group.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::coordinator {

/// Who speaks. A static member (KIP-345) also names its instance.
struct member_name {
  std::string member;
  std::optional<std::string> instance;
  friend bool operator==(const member_name&, const member_name&) = default;
};

/// A way to assign partitions that a member knows, with what it tells the leader about itself; opaque here.
struct member_protocol {
  std::string name;
  bytes metadata;
  friend bool operator==(const member_protocol&, const member_protocol&) = default;
};

/// Answered once everybody has joined: within the group's rebalance timeout. Errors: invalid_session_timeout,
/// inconsistent_group_protocol, unknown_member, fenced_instance, group_full; member_id_required: the answer's `member`
/// is the id to join again with.
struct join_group {
  member_name who; ///< an empty id: a new member
  std::string client_id;
  std::string client_host; ///< "/127.0.0.1"
  std::string protocol_type;
  std::vector<member_protocol> protocols; ///< in the order of the member's preference
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0; ///< JoinGroup 0 has none: the session timeout
  bool can_rejoin_with_id = false;       ///< JoinGroup 4 and later (KIP-394)
  bool can_skip_assignment = false;      ///< JoinGroup 9 and later (KIP-814)
};
struct join_group_reply {
  struct joined {
    member_name who;
    bytes metadata; ///< of the protocol that was chosen
  };
  std::int32_t generation = -1;
  std::string protocol_type;
  std::string protocol;
  std::string leader;
  std::string member; ///< the asker's id
  bool skip_assignment = false;
  std::vector<joined> members; ///< told to the leader alone
};

/// Answered once the leader has assigned. Errors: unknown_member, fenced_instance, illegal_generation,
/// rebalance_in_progress, inconsistent_group_protocol.
struct sync_group {
  struct assignment {
    std::string member;
    bytes what;
  };
  member_name who;
  std::int32_t generation = -1;
  std::optional<std::string> protocol_type; ///< nothing: not checked
  std::optional<std::string> protocol;
  std::vector<assignment> assignments; ///< from the leader
};
struct sync_group_reply {
  std::string protocol_type;
  std::string protocol;
  bytes assignment;
};

/// Errors: unknown_member, fenced_instance, illegal_generation, rebalance_in_progress.
struct heartbeat {
  member_name who;
  std::int32_t generation = -1;
  std::int32_t max_wait_ms = 0; ///< for a rebalance, before the reply says that there is none
};
struct heartbeat_reply {};

/// An empty member id names whoever has the instance (administrators do that).
struct leave_group {
  std::vector<member_name> members;
};
/// One for each member, in that order: none, unknown_member, fenced_instance.
struct leave_group_reply {
  std::vector<errc> members;
};

struct partition_name {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const partition_name&, const partition_name&) = default;
};

struct committed_offset {
  partition_name of;
  offset at = no_offset; ///< -1: none was committed
  leader_epoch epoch = no_leader_epoch;
  std::string metadata;
  topic_id topic = {};      ///< whoever commits knows it: a topic that is made again under its name is another one
  bool is_unstable = false; ///< see fetch_offsets::require_stable
  friend bool operator==(const committed_offset&, const committed_offset&) = default;
};

/// The transaction that offsets are committed in. They stay pending until its marker.
struct offset_transaction {
  std::string id;
  producer_id producer;
  producer_epoch epoch;
  bool is_v2 = false; ///< the commit itself adds the group to the transaction (KIP-890)
};

/// Whoever asks sees to it that the topics exist. Errors: unknown_member, fenced_instance, illegal_generation,
/// rebalance_in_progress, stale_member_epoch, those of the transaction, of the disk and of too few replicas.
struct commit_offsets {
  member_name who; ///< an empty id and generation -1: no member of a group at all
  std::int32_t generation = -1;
  std::vector<committed_offset> offsets;
  std::int64_t retention_ms = -1; ///< OffsetCommit 2 to 4; -1 uses offsets.retention.minutes
  std::optional<offset_transaction> transaction = {};
  bool knows_member_epochs = false; ///< from OffsetCommit 9 and TxnOffsetCommit 6
  /// Not negative: a cluster link copies these offsets, and read them at this metadata version. Further errors:
  /// group_not_empty if the group has members or has committed here, busy, unknown_topic_or_partition for a non-mirror.
  std::int64_t link_version = -1;
};
/// One for each offset, in that order: none, offset_metadata_too_large.
struct commit_offsets_reply {
  std::vector<errc> offsets;
};

/// Errors, for members of a consumer group: unknown_member, stale_member_epoch.
struct fetch_offsets {
  std::optional<std::vector<partition_name>> partitions; ///< nothing: all that have one
  bool require_stable = false; ///< report partitions with pending offsets as unstable, without an offset
  std::optional<std::string> member = {};
  std::int32_t member_epoch = -1;
};
/// In the order asked for. A group that does not exist has committed nothing, which is no error.
struct fetch_offsets_reply {
  std::vector<committed_offset> offsets;
};

/// Errors: group_not_found, group_not_empty (it has members of another protocol than "consumer").
struct delete_offsets {
  std::vector<partition_name> partitions;
};
/// One for each partition, in that order: none, group_subscribed_to_topic.
struct delete_offsets_reply {
  std::vector<errc> partitions;
};

enum class group_state : std::uint8_t {
  empty,
  preparing_rebalance,
  completing_rebalance,
  stable,
  dead,
  assigning,
  reconciling,
  not_ready ///< a streams group whose topics are missing or have the wrong size
};
/// Kafka's name: "PreparingRebalance".
std::string_view name(group_state state) noexcept;

enum class group_type : std::uint8_t { classic, consumer, share, streams };
/// Kafka's name: "classic".
std::string_view name(group_type type) noexcept;

/// Error: group_not_found, also if it is not a classic group.
struct describe_group {};
struct describe_group_reply {
  struct member {
    member_name who;
    std::string client_id;
    std::string client_host;
    bytes metadata; ///< of the group's protocol; empty while it has none
    bytes assignment;
  };
  group_state state = group_state::dead;
  std::string protocol_type;
  std::string protocol;
  std::vector<member> members;
};

/// Errors: group_not_found, group_not_empty.
struct delete_group {};
struct delete_group_reply {};

/// Of all groups that this node coordinates; the group's id beside it means nothing. With the error coordinator_loading
/// the answer has those that are known already.
struct list_groups {};
struct list_groups_reply {
  struct group {
    std::string id;
    std::string protocol_type;
    group_state state = group_state::dead;
    group_type type = group_type::classic;
    friend bool operator==(const group&, const group&) = default;
  };
  std::vector<group> groups;
};

/// Which node coordinates the group. Creates the topic that groups are stored in where it does not exist yet; until
/// that has a leader the error is coordinator_not_available.
struct find_coordinator {};
struct find_coordinator_reply {
  node_id node{-1};
};

/// Sorted, without duplicates.
using partition_set = std::vector<topic_partition>;

/// ConsumerGroupHeartbeat (KIP-848). An optional field without a value has not changed since the last heartbeat.
/// Errors: invalid_request, unknown_member, fenced_member_epoch, fenced_instance, unreleased_instance_id,
/// unsupported_assignor, invalid_regular_expression, group_full, group_not_found.
struct consumer_heartbeat {
  static constexpr std::int32_t join_epoch = 0;
  static constexpr std::int32_t leave_epoch = -1;
  static constexpr std::int32_t static_leave_epoch = -2; ///< keeps the assignment for the instance's next member

  member_name who; ///< an empty id when joining: the coordinator chooses one
  std::int32_t epoch = join_epoch;
  std::string client_id;
  std::string client_host;
  std::optional<std::string> rack;
  std::int32_t rebalance_timeout_ms = -1; ///< -1: unchanged
  std::optional<std::vector<std::string>> topics;
  std::optional<std::string> regex; ///< empty: none
  std::optional<std::string> assignor;
  std::optional<partition_set> owned;
  /// Limits what `regex` matches; null allows all topics. Called on the coordinator's thread.
  std::function<bool(const std::string& topic)> may_describe;
};
struct consumer_heartbeat_reply {
  std::string message = {}; ///< explains an error; may be empty
  std::string member = {};
  std::int32_t epoch = 0;
  std::int32_t interval_ms = 0;
  std::optional<partition_set> assignment = {}; ///< nothing: unchanged
};

/// Error: group_not_found, also if it is not a consumer group.
struct describe_consumer_group {};
struct describe_consumer_group_reply {
  struct member {
    member_name who;
    std::optional<std::string> rack;
    std::int32_t epoch = 0;
    std::string client_id;
    std::string client_host;
    std::vector<std::string> topics;
    std::string regex;
    partition_set assignment;
    partition_set target;
    bool is_classic = false;
  };
  group_state state = group_state::dead;
  std::int32_t epoch = 0;
  std::int32_t assignment_epoch = 0;
  std::string assignor;
  std::vector<member> members;
};

/// ShareGroupHeartbeat (KIP-932). Errors: invalid_request, unknown_member, fenced_member_epoch, group_full.
struct share_heartbeat {
  std::string member;
  std::int32_t epoch = consumer_heartbeat::join_epoch;
  std::string client_id = {};
  std::string client_host = {};
  std::optional<std::string> rack = {};
  std::optional<std::vector<std::string>> topics = {}; ///< nothing: unchanged
};

struct describe_share_group {};

/// A share group's progress on one partition.
struct share_state {
  leader_epoch epoch{0};      ///< of the last leader that claimed it
  std::uint64_t owner = 0;    ///< identifies that claim; 0: none since the last reset
  std::uint64_t sequence = 0; ///< counts the owner's writes. In the reply to a claim: 1 for the first since a reset
  offset start = no_offset;   ///< all records below it are finished; no_offset: share.auto.offset.reset decides
  std::int64_t finished = 0;  ///< offsets above `start`
  std::string runs = {};      ///< see runtime/share/delivery_window.hpp
  /// What `runs` refer to, in the reply to a claim. In an update it replaces the stored one, or removes it if it is
  /// empty.
  std::optional<std::string> snapshot = {};
  friend bool operator==(const share_state&, const share_state&) = default;
};

/// From a partition's leader. With `state.owner` 0 it claims the state, which fences earlier owners, and gets it as the
/// reply. Otherwise it replaces the state. Errors: unknown_topic_or_partition (the group does not read it),
/// fenced_leader_epoch, fenced_state_epoch.
struct update_share_state {
  topic_partition partition;
  share_state state;
  friend bool operator==(const update_share_state&, const update_share_state&) = default;
};

struct describe_share_offsets {};
/// Creates the group if necessary. Error: group_not_empty.
struct alter_share_offsets {
  std::vector<std::pair<topic_partition, offset>> starts;
};
/// The reply has the deleted states. Error: group_not_empty.
struct delete_share_offsets {
  std::vector<topic_id> topics;
};
struct share_states_reply {
  std::vector<std::pair<topic_partition, share_state>> states;
};

/// The first two get the replies of a consumer group, the others share_states_reply. Error of all: group_not_found,
/// also if it is not a share group.
using share_command = std::variant<share_heartbeat, describe_share_group, update_share_state, describe_share_offsets,
                                   alter_share_offsets, delete_share_offsets>;

// Defined in streams/streams_commands.hpp, so that few files depend on them.
struct streams_heartbeat;
struct streams_heartbeat_reply;
struct describe_streams_group_reply;
/// Error: group_not_found, also if it is not a streams group.
struct describe_streams_group {};

using group_command =
    std::variant<join_group, sync_group, heartbeat, leave_group, commit_offsets, fetch_offsets, delete_offsets,
                 describe_group, delete_group, list_groups, find_coordinator, consumer_heartbeat,
                 describe_consumer_group, share_command, std::shared_ptr<streams_heartbeat>, describe_streams_group>;
/// The answer to a command stands at the command's place.
using group_answer =
    std::variant<join_group_reply, sync_group_reply, heartbeat_reply, leave_group_reply, commit_offsets_reply,
                 fetch_offsets_reply, delete_offsets_reply, describe_group_reply, delete_group_reply, list_groups_reply,
                 find_coordinator_reply, consumer_heartbeat_reply, describe_consumer_group_reply, share_states_reply,
                 std::shared_ptr<streams_heartbeat_reply>, std::shared_ptr<describe_streams_group_reply>>;

} // namespace troupe::coordinator
