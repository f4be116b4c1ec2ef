// The ACLs that an actor needs. Both `grant_acls` and the notes on missing ACLs come from here.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/security_types.hpp"

#include <set>

namespace troupe::topology {

/// What an actor's type, together with its definition, makes it use. The defaults are for a type that is not known,
/// which may use everything.
struct actor_usage {
  bool is_known = false;
  bool has_changelog = true;
  bool has_repartition_topic = true;
  bool is_keyed = false; ///< only a rescale adds partitions to its own topics, with the operator's permissions
  bool uses_event_time = true;
  bool has_windows = false; ///< otherwise only its code could tell whether it has late records, from a join
};

struct profiled_actor {
  metadata::actor_definition definition;
  actor_usage usage{};
  std::int32_t instances = 1; ///< at least this many
  /// A node of 0.9.0 may host it, which waits for earlier actors only if the actor may describe them.
  bool waits_by_acl = false;
};

using profiled_actors = std::map<std::string, profiled_actor>;

struct needed_acl {
  metadata::acl_binding acl; ///< without a principal
  std::string purpose;       ///< "to read its input"
  /// The resources that it is used for. They differ from the ACL's name only if that is a prefix.
  std::vector<std::string> resources;
  bool is_certain = true; ///< false if only a type that is not known could tell
};

/// For one of `actors`, which has all the actors of the cluster. It needs no Create on `declared_topics`.
std::vector<needed_acl> needed_acls(const std::string& name, const profiled_actors& actors,
                                    const std::set<std::string>& declared_topics);

} // namespace troupe::topology
