// What `troupe group` asks of a cluster. Each group has a node that coordinates it: these find it, and find it again
// while there is time if it has moved or is not ready.
#pragma once

#include "cli/common/offsets.hpp"
#include "cli/group/group_membership.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/list_groups.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::command {

using offsets_by_topic = std::map<std::string, offsets_by_partition>;

struct group_description {
  std::int32_t coordinator = -1;
  wire::describe_groups_response::described_group about;
};

/// The groups of all nodes, by name.
result<std::vector<wire::list_groups_response::listed_group>> list_groups(kafka_client& client);

/// not_found: there is no such group.
result<group_description> describe_group(kafka_client& client, const std::string& group);

/// Without the partitions that have none. A group that does not exist has committed nothing.
result<offsets_by_topic> committed_offsets(kafka_client& client, const std::string& group);

/// Commits for a group that has no members, or as one of them: a member that does not count any more commits nothing,
/// and hears of it at its next heartbeat.
result<void> commit_offsets(kafka_client& client, const std::string& group, const offsets_by_topic& offsets,
                            const group_identity& who = {});

result<void> delete_group(kafka_client& client, const std::string& group);

} // namespace troupe::command
