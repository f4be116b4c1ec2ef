// Membership in a consumer group: an actor that joins, sends heartbeats, rebalances and commits, but reads nothing. Use
// it directly to divide work by partitions; to consume as well, use <troupe/group_consumer.hpp>.
//
// The listener gets one notice at a time and answers each partitions_assigned and partitions_revoked with
// rebalance_done, at once or later.
#pragma once

#include <troupe/cluster_access.hpp>
#include <troupe/consumer_options.hpp>
#include <troupe/group_options.hpp>

namespace troupe::client {

struct rebalance_done {
  std::uint64_t id = 0; ///< of the notice
  /// After partitions_revoked: committed before the partitions go to another member.
  offset_map offsets{};
  /// After a group consumer's partitions_assigned: where to start instead of at the committed offset.
  std::map<named_partition, start_point> starts{};
};

/// Commits in the order of the messages, retrying across rebalances and coordinator changes.
struct commit_offsets {
  offset_map offsets{};
};
struct offsets_committed {
  /// illegal_generation: the member does not own one of the partitions. Also timed_out, busy (1,024 commits are
  /// waiting), permission_denied, offset_metadata_too_large, unknown_topic_or_partition.
  error what{};
};

/// Waits for earlier commits and for open transactions, up to commit_timeout_ms.
struct fetch_committed {
  partition_set partitions{};
};
struct committed_fetched {
  offset_map offsets{}; ///< without the partitions that have no commit
  error what{};
};

/// Replaces group_options::user_data, and rejoins if that changes it. Classic protocol only.
struct request_rebalance {
  std::string user_data{};
};

using group_control = caf::typed_actor<caf::reacts_to<rebalance_done>, caf::reacts_to<request_rebalance>,
                                       caf::replies_to<commit_offsets>::with<offsets_committed>,
                                       caf::replies_to<fetch_committed>::with<committed_fetched>>;

/// Ends every rebalance, even one that added nothing.
struct partitions_assigned {
  std::uint64_t id = 0;
  partition_set added{};
  partition_set owned{};  ///< including `added`
  offset_map committed{}; ///< of those added partitions that have a commit. Pending transactions are waited for
  group_identity identity{};
  std::string user_data{}; ///< from the assignor
  group_control from{};
};

struct partitions_revoked {
  std::uint64_t id = 0;
  partition_set partitions{};
  bool lost = false; ///< another member may have them already, and commits for them fail
  group_identity identity{};
  group_control from{};
};

/// The member has stopped for good and owns nothing: fenced_instance, permission_denied, inconsistent_group_protocol,
/// invalid_session_timeout, group_full. It needs no answer. Close the member.
struct group_failed {
  error why{};
};

using group_listener = caf::typed_actor<caf::reacts_to<partitions_assigned>, caf::reacts_to<partitions_revoked>,
                                        caf::reacts_to<group_failed>>;

/// Commits `offsets`, leaves the group and terminates the member, without further notices.
struct close_member {
  offset_map offsets{};
  std::int64_t timeout_ms = 30'000;
  bool remove_static_member = false; ///< by default a static member keeps its place until its session expires
};
struct member_closed {
  error what{}; ///< why the commit failed, or the error of group_failed
};

using group_member_actor = group_control::extend<caf::replies_to<close_member>::with<member_closed>>;

/// The member closes itself when the listener terminates. An exit message ends it at once, like a crash.
/// Errors as those of check().
result<group_member_actor> spawn_group_member(caf::actor_system& system, const cluster_access& cluster,
                                              group_options options, const group_listener& listener);

} // namespace troupe::client

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::fetch_committed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::committed_fetched)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::rebalance_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::commit_offsets)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::offsets_committed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::request_rebalance)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::partitions_assigned)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::partitions_revoked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::group_failed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::close_member)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::client::member_closed)
