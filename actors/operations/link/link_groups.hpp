// What a repair, a failback or the deletion of mirrors does to the offsets of this cluster's groups.
#pragma once

#include "actors/operations/group_offsets.hpp"
#include "runtime/mirror/report/losses.hpp"
#include <troupe/admin.hpp>

namespace troupe::operations {

struct changed_offset {
  std::string group;
  bool is_share_group = false;
  std::string topic;
  partition_id partition;
  offset before;
  offset after; ///< no_offset: it is deleted
};

struct group_changes {
  std::vector<changed_offset> offsets{};
  std::vector<std::string> warnings{};
  /// The start offsets to set afterwards, by share group. The cluster itself moves those of other groups.
  std::map<std::string, admin_client::topic_offsets> share_starts{};
};

/// `rewinds_groups`: see wire::described_link. Error group_not_empty: a share group's offsets could not be set.
result<group_changes> plan_group_changes(admin_client& admin, const mirror::loss_plan& plan, bool rewinds_groups);

result<void> reset_share_groups(admin_client& admin, const group_changes& changes);

} // namespace troupe::operations
