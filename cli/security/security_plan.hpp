// The planners for a topology's [[user]], [[acl]] and [[quota]] entries. A kind that the file does not have is left
// alone.
#pragma once

#include "cli/topology/resource_planner.hpp"

namespace troupe::command {

/// Never removes the caller or a super user.
result<std::vector<step>> plan_users(admin_client& admin, const config::topology& file, bool prune);
result<std::vector<step>> plan_acls(admin_client& admin, const config::topology& file, bool prune);
result<std::vector<step>> plan_quotas(admin_client& admin, const config::topology& file, bool prune);

/// The former definition of an actor runs until it is changed or deleted. So this moves the removals of its principal's
/// ACLs behind the last such step. They stay in place if a DENY is removed, which may be in the way of the other steps.
/// `stored` has the cluster's actors.
void defer_acl_removals(std::vector<step>& steps, const config::topology& file,
                        const std::map<std::string, metadata::actor_definition>& stored);

} // namespace troupe::command
