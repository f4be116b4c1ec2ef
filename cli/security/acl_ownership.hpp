// Which ACLs a topology file and the grants of its actors own, and which of them end.
#pragma once

#include "cli/config/actor_permissions.hpp"
#include "cli/topology/resource_planner.hpp"

namespace troupe::command {

class acl_ownership {
public:
  /// `stored` has the cluster's actors. The arguments must outlive this object.
  acl_ownership(const planning& plan, const admin_requests::actors_by_name& stored);

  /// Whether the file or one of its actors owns any ACL so far.
  bool owns_any() const;

  /// Records each grant's actor as an owner, except of an ACL that was created by hand.
  void add_grants(const actor_grants& grants, const std::set<security::acl_binding>& existing);

  /// The deletion of an existing ACL, if all its owners give it up. If only some do, they are released instead.
  std::optional<topology::change> removal_of(const security::acl_binding& acl, const actor_grants& grants);

private:
  /// Nothing if the owner keeps the ACL, and otherwise whether giving it up needs --prune.
  std::optional<bool> gives_up(const std::string& owner, const security::acl_binding& acl,
                               const actor_grants& grants) const;

  bool depends_on(const metadata::actor_definition& actor, const security::acl_binding& acl) const;
  /// The owner that takes a grant over from the actors in `leaving`: a remaining actor that depends on it.
  std::optional<std::string> heir_of(const security::acl_binding& acl, const std::vector<std::string>& leaving) const;

  const planning& plan_;
  const admin_requests::actors_by_name& stored_;
  // By owner.
  std::map<std::string, const metadata::actor_definition*> declared_actors_;
  std::set<std::string> renamed_actors_;
  std::set<std::string> dropped_actors_;
};

} // namespace troupe::command
