// Classic members in a consumer group, and the conversions between the two kinds of group.
//
// Each classic member rebalances alone: its generation is its member epoch, JoinGroup reports what it owns, SyncGroup
// returns its assignment, and it is never the leader.
#pragma once

#include "runtime/coordinator/classic/classic_group.hpp"
#include "runtime/coordinator/consumer/consumer_group.hpp"

namespace troupe::coordinator {

/// A reply with generation -1 stands for member_id_required.
result<join_group_reply> serve(consumer_group& group, const group_context& context, join_group& what);
result<sync_group_reply> serve(consumer_group& group, const group_context& context, const sync_group& what);
result<heartbeat_reply> serve(consumer_group& group, const group_context& context, const heartbeat& what);
/// Administrators remove members of either protocol with it.
result<leave_group_reply> serve(consumer_group& group, const group_context& context, const leave_group& what);

/// A consumer group with the same members and assignments. Error group_not_found says why there cannot be one.
result<consumer_group> upgrade(const classic_group& classic, const group_context& context);
/// The reverse; nothing unless all members are classic and have received their targets.
std::optional<stored_generation> downgrade(const consumer_group& group, const group_context& context);

} // namespace troupe::coordinator
