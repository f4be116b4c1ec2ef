// Finds out which topics are an actor's, creates them with their owner, and hands existing ones over.
#pragma once

#include "actors/application/committed_state.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::operations {

/// Of the topic that has the name of one of an actor's roles.
struct topic_standing {
  enum class kind : std::uint8_t {
    missing,
    owned,      ///< the actor is its recorded owner, or the actor's commits refer to it
    unwritten,  ///< it has no owner, has never had a record, and no other actor or file claims it
    unverified, ///< it has records and no owner, but the actor may use it until the upgrade is finalized
    foreign,
    unknown, ///< the ACLs hide whether it exists, but the actor cannot have records in it
  };

  kind is = kind::missing;
  application_support::optional_topic topic{};
  std::string claimant{}; ///< of a mirror or an unwritten foreign topic: "link NAME", "actor NAME" or "file NAME"

  /// Only then may a command empty or delete it.
  bool is_actors() const { return is == kind::owned; }
  bool may_be_foreign() const { return is == kind::foreign || is == kind::unknown; }
};

/// A topic that the definition names is foreign. For a cluster::run(), `actor` has no type. Error:
/// permission_denied if the ACLs hide whether the topic is the actor's, and it may have records of the actor.
result<topic_standing> standing_of(admin_client& admin, const metadata::actor_definition& actor,
                                   metadata::topic_role role);

/// Says why a foreign topic is not the actor's, and what to do.
error foreign_topic_error(const topic_standing& standing, const std::string& actor, metadata::topic_role role);

/// For a command that is about to delete the actor's topic of this role. Error: in_use.
result<void> check_no_other_writer(admin_client& admin, const std::string& actor, metadata::topic_role role);

/// Records that the actor has left its topic of this role behind. Does nothing if the cluster cannot record owners.
result<void> retire_owned_topic(admin_client& admin, const std::string& actor, metadata::topic_role role,
                                bool validate_only);

/// Whether retire_owned_topic() has marked the existing topic.
result<bool> is_retired_topic(admin_client& admin, const std::string& actor, metadata::topic_role role);

/// Creates the topic of this role with `settings`, whose name and owner are replaced. A cluster that cannot record
/// owners gets it without one.
result<void> create_owned_topic(admin_client& admin, const std::string& actor, metadata::topic_role role,
                                admin_client::new_topic settings);

/// Likewise, and waits for its leaders. It adopts an existing topic that has never had a record. Error: in_use if the
/// topic is foreign.
result<void> ensure_owned_topic(admin_client& admin, const std::string& actor, metadata::topic_role role,
                                admin_client::new_topic settings);

struct topic_adoption {
  std::string actor;
  metadata::topic_role role;
  admin_client::topic_info topic;
  bool is_owned = false;     ///< there is nothing to do
  bool uses_commits = false; ///< the cluster cannot record an owner, so the actor's commits will refer to the topic
};

/// Changes nothing. The actor need not exist yet.
result<topic_adoption> plan_topic_adoption(admin_client& admin, const std::string& actor, const std::string& topic);
result<void> adopt_topic(admin_client& admin, const topic_adoption& plan);

} // namespace troupe::operations
