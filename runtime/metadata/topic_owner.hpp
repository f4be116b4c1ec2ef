// The owner of a topic: the actor whose commands may empty or delete it. It is stored as a read-only topic config, so
// backups and cluster links carry it. An owner grants no permission.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <array>
#include <optional>
#include <set>

namespace troupe::metadata {

struct acl_binding;
struct topic;

enum class topic_role : std::uint8_t { changelog, repartition, replay, failed };

inline constexpr std::array topic_roles{topic_role::changelog, topic_role::repartition, topic_role::replay,
                                        topic_role::failed};

/// The value is ACTOR/ROLE, or ACTOR/ROLE/retired. The controller stores it only on the topic that owned_topic() names.
constexpr std::string_view owner_key = "actor.owner";

std::string_view role_name(topic_role role);
/// ACTOR-ROLE. A topic of this name is the actor's only if it has an owner.
std::string owned_topic(std::string_view actor, topic_role role);
/// Where its letters go: dead_letter_topic, or else NAME-failed, which takes only late records.
std::string letter_topic(const actor_definition& actor);
std::string owner_value(std::string_view actor, topic_role role);
/// For a topic that a renamed actor has left behind. It can be pruned, but is not that of a later actor of the name.
std::string retired_owner_value(std::string_view actor, topic_role role);

/// Nothing if this value of owner_key is empty.
std::optional<topic_role> role_of_owner(std::string_view value);
/// Whether this value of owner_key, which may be empty, gives the topic to the actor that has the name now.
bool is_current_owner(std::string_view value);
/// Whether an actor of this cluster owns it. A mirror has the owner of its source, which is an actor of another
/// cluster.
bool is_owned(const topic& which);
/// Whether a topic of this name can have that value of owner_key.
bool is_owner_of(std::string_view value, std::string_view topic_name);
/// Whether the definition has the topic as an input, table, output or dead-letter topic. It then has no role.
bool names_topic(const actor_definition& actor, std::string_view topic_name);
/// Whether it has the topic as an output or dead-letter topic.
bool writes_topic(const actor_definition& actor, std::string_view topic_name);
/// Whether the ACL, whatever its principal, lets the actor read or write a topic as its definition says. Such an actor
/// inherits a grant that would otherwise end.
bool serves_named_topic(const acl_binding& acl, const actor_definition& actor);

/// What may keep an actor from taking a topic that has never had a record.
struct topic_users {
  std::vector<actor_definition> actors{};
  std::set<std::string> files_of_actor{}; ///< owners, as in declarations.hpp
  std::set<std::string> files_of_topic{};
};

/// Another actor whose definition names the topic, or a file that declares it while the actor's own files do not, as
/// "actor NAME" or "file NAME". Reading a changelog is no claim.
std::optional<std::string> find_claimant(std::string_view actor, topic_role role, const topic_users& users);

/// Says that the topic is not the actor's, and how to hand it over.
error unowned_topic_error(std::string_view actor, topic_role role);

} // namespace troupe::metadata
