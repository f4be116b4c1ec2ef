// A group's committed offsets with their leader epochs and metadata.
#pragma once

#include <troupe/admin.hpp>
#include <troupe/group_types.hpp>

namespace troupe {

/// With `require_stable`, waits for open transactions that have offsets of the group.
result<client::offset_map> fetch_group_commits(admin_client& admin, const std::string& group, bool require_stable);
/// Fails while the group has members.
result<void> store_group_commits(admin_client& admin, const std::string& group, const client::offset_map& offsets);

} // namespace troupe
