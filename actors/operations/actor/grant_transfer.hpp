// Carries the ACLs that `grant_acls` has given an actor, and the denials on its topics, over to its new name.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::operations {

/// Whether `grant_acls` has given the actor any ACL.
result<bool> has_grants(admin_client& admin, const std::string& actor);

/// Grants `to` what is granted to `from`, with the new name in those ACLs that name the actor's group, topics and
/// transactions. The grants of `from` stay until that actor is deleted. It may be repeated.
result<void> copy_grants(admin_client& admin, const std::string& from, const std::string& to);

/// Gives the topic `to` each denial that covers the topic `from` and not `to`. It may be repeated.
result<void> copy_denials(admin_client& admin, const std::string& from, const std::string& to);

} // namespace troupe::operations
