// The planners for a topology's [[user]], [[acl]] and [[quota]] entries. A kind that the file does not have is left
// alone.
#pragma once

#include "cli/topology/resource_planner.hpp"

namespace troupe::command {

/// Never removes the caller or a super user.
result<std::vector<step>> plan_users(admin_client& admin, const config::topology& file, bool prune);
result<std::vector<step>> plan_acls(admin_client& admin, const config::topology& file, bool prune);
result<std::vector<step>> plan_quotas(admin_client& admin, const config::topology& file, bool prune);

/// If the plan changes or deletes an actor, moves the removals of ACLs to its end, because the former definition runs
/// until then. They stay in place if they include a DENY, which may be in the way of the other steps.
void defer_acl_removals(std::vector<step>& steps);

} // namespace troupe::command
