// The ACLs of a topology's actors: those that `grant_acls` stands for, and notes on what to add or remove.
#pragma once

#include "config/topology.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

/// By ACL, the first actor that it is granted to.
using actor_grants = std::map<security::acl_binding, std::string>;

/// An actor without a principal of its own has that of the node that runs it.
std::set<std::string> principals_of(const config::topology& file, const metadata::actor_definition& actor);

/// Of an actor in the cluster. It is true for a type that this program does not know.
bool may_have_changelog(const metadata::actor_definition& actor);

/// An error for each grant that would go to `User:*`.
config::mistakes check_grants(const config::topology& file);

/// It reads the cluster's actors, because an actor may wait for one that the file lacks.
result<actor_grants> granted_acls(admin_client& admin, const config::topology& file, bool prune);

/// Whether `--prune` removes the ACL unless it is declared or granted. A file with an [[acl]] owns all ACLs. Any other
/// owns those that a grant to one of its actors could have created.
bool owns_acl(const config::topology& file, const security::acl_binding& acl);

/// A note for each ACL that an actor needs, and that the file neither declares nor grants, and one for the topics
/// that a grant closes to other users. There are none unless the file shows that ACLs are enforced.
config::mistakes note_actor_acls(const config::topology& file);
/// The same for the ACLs that the cluster will have once the file is applied, and a note for each former principal
/// that keeps its ACLs. There are none if the cluster has no authorizer, or if the caller may not list its ACLs.
config::mistakes note_actor_acls(admin_client& admin, const config::topology& file, bool prune);

} // namespace troupe::command
