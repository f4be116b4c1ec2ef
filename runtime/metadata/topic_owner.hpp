// The owner of a topic: the actor whose commands may empty or delete it. It is stored as a read-only topic config, so
// backups and cluster links carry it. An owner grants no permission.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <array>

namespace troupe::metadata {

struct topic;

enum class topic_role : std::uint8_t { changelog, repartition, replay };

inline constexpr std::array topic_roles{topic_role::changelog, topic_role::repartition, topic_role::replay};

/// The value is ACTOR/ROLE. The controller stores it only on the topic that owned_topic() names.
constexpr std::string_view owner_key = "actor.owner";

std::string_view role_name(topic_role role);
/// ACTOR-ROLE. A topic of this name is the actor's only if it has an owner.
std::string owned_topic(std::string_view actor, topic_role role);
std::string owner_value(std::string_view actor, topic_role role);

bool is_owned(const topic& which);
/// Whether `value` is the one owner that a topic of this name can have.
bool is_owner_of(std::string_view value, std::string_view topic_name);
/// Whether the definition has the topic as an input, table, output or dead-letter topic. It then has no role.
bool names_topic(const actor_definition& actor, std::string_view topic_name);

/// Says that the topic is not the actor's, and how to hand it over.
error unowned_topic_error(std::string_view actor, topic_role role);

} // namespace troupe::metadata
