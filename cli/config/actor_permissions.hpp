// The ACLs of a topology's actors: those that `grant_acls` stands for, and notes on what to add or remove.
#pragma once

#include "actors/admin_client/actor_admin.hpp"
#include "cli/topology/resource_planner.hpp"
#include "config/topology.hpp"

#include <troupe/admin.hpp>

namespace troupe::command {

/// By ACL, the actors that it is granted to.
using actor_grants = std::map<security::acl_binding, std::set<std::string>>;

/// An actor without a principal of its own has that of the node that runs it.
std::set<std::string> principals_of(const config::topology& file, const metadata::actor_definition& actor);

/// Of an actor in the cluster. It is true for a type that this program does not know.
bool may_have_changelog(const metadata::actor_definition& actor);

/// An error for each grant that would go to `User:*`.
config::mistakes check_grants(const config::topology& file);

/// `stored` has the cluster's actors, because an actor may wait for one that the file lacks.
actor_grants granted_acls(const planning& plan, const admin_requests::actors_by_name& stored);

/// A grant that is left out.
struct withheld_grant {
  std::string actor;
  std::string topic;
  bool is_hidden = false; ///< the user may not see whose the topic is
};

/// No grant is made on an existing topic that has the name of one of an actor's topics, but is not the actor's. Removes
/// those from `grants`, except for what the definition itself asks for. No first grant is made on a topic that the user
/// may not inspect: that is an error, unless the actor runs without the topic. `existing` has the cluster's ACLs.
result<std::vector<withheld_grant>>
withhold_foreign_topics(const planning& plan, const std::set<security::acl_binding>& existing, actor_grants& grants);

/// A note for each ACL that an actor needs, and that the file neither declares nor grants, and one for the topics
/// that a grant closes to other users. There are none unless the file shows that ACLs are enforced.
config::mistakes note_actor_acls(const config::topology& file);

struct acl_review {
  /// As those of note_actor_acls(), and one for each former principal whose grant was never recorded.
  config::mistakes notes{};
  /// By existing actor: the missing ACLs that it would need only because of its new defaults, each with its purpose.
  std::map<std::string, std::vector<std::string>> lacking_for_defaults{};
};

/// Of the ACLs that the cluster will have after `steps`. It finds nothing if the cluster has no authorizer, or if the
/// caller may not list its ACLs.
result<acl_review> review_actor_acls(const planning& plan, const std::vector<step>& steps);

} // namespace troupe::command
