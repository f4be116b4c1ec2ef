// A group's committed offsets with their leader epochs and metadata.
#pragma once

#include <troupe/admin.hpp>
#include <troupe/group_types.hpp>

namespace troupe {

/// With `require_stable`, waits for open transactions that have offsets of the group.
result<client::offset_map> fetch_group_commits(admin_client& admin, const std::string& group, bool require_stable);
/// Fails while the group has members.
result<void> store_group_commits(admin_client& admin, const std::string& group, const client::offset_map& offsets);
/// The same by topic id, so that no offset goes to another topic of the same name. `ids` has every topic of `offsets`.
result<void> store_group_commits(admin_client& admin, const std::string& group, const client::offset_map& offsets,
                                 const std::map<std::string, topic_id>& ids);
/// The commits of these partitions by topic id. Waits while the coordinator's broker does not know one of the ids.
result<client::offset_map> fetch_group_commits(admin_client& admin, const std::string& group,
                                               const client::partition_set& partitions,
                                               const std::map<std::string, topic_id>& ids);

} // namespace troupe
