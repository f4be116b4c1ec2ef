// The planners for a topology's [[user]], [[acl]] and [[quota]] entries.
#pragma once

#include "cli/topology/resource_planner.hpp"

namespace troupe::command {

/// Never removes the caller or a super user.
result<std::vector<step>> plan_users(const planning& plan);
result<std::vector<step>> plan_acls(const planning& plan);
result<std::vector<step>> plan_quotas(const planning& plan);

/// The controller ends a grant when its principal is removed from the definition. If the nodes have that principal, the
/// actor still needs it, so these steps go after those of the actors. `stored` has the cluster's actors.
std::vector<step> plan_renewed_grants(const planning& plan,
                                      const std::map<std::string, metadata::actor_definition>& stored);

/// The former definition of an actor runs until it is changed or deleted. So this moves the removals of its principal's
/// ACLs behind the last such step. They stay in place if a DENY is removed, which may be in the way of the other steps.
/// `stored` has the cluster's actors.
void defer_acl_removals(std::vector<step>& steps, const config::topology& file,
                        const std::map<std::string, metadata::actor_definition>& stored);

} // namespace troupe::command
