// Pauses a link, and plans and applies those changes of it that can lose records.
#pragma once

#include "actors/operations/link/link_closing.hpp"
#include "actors/operations/link/link_groups.hpp"

namespace troupe::operations {

struct link_change {
  metadata::link_action action; ///< failover, repair, restart for a failback, or remove
  link_selection link;
  mirror::loss_plan losses{};
  std::string effect{}; ///< "deletes 2 mirrors"; empty if there is nothing to confirm
  std::string remark{};
  group_changes groups{};
  result<void> verdict{}; ///< of the checks that come after the losses are known
};

link_change plan_link_failover(admin_client& admin, const link_selection& link, const mirror::link_status& status);
/// A repair or a failback, from a new sync round.
result<link_change> plan_link_restart(admin_client& admin, const link_selection& link, metadata::link_action action,
                                      link_poller&& watch);
result<link_change> plan_link_deletion(admin_client& admin, const link_selection& link, bool deletes_mirrors);
result<void> apply_link_change(admin_client& admin, const link_change& change, link_poller&& watch);

/// Pauses or resumes. Returns the mirrors.
result<std::vector<std::string>> set_link_paused(admin_client& admin, const link_selection& link,
                                                 const mirror::link_status& status, bool is_paused, bool validate_only);

} // namespace troupe::operations
