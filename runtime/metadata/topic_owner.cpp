#include "runtime/metadata/topic_owner.hpp"

#include "runtime/metadata/image.hpp"

#include <algorithm>

namespace troupe::metadata {

std::string_view role_name(topic_role role) {
  constexpr std::array<std::string_view, topic_roles.size()> names{"changelog", "repartition", "replay"};
  return names.at(static_cast<std::size_t>(role));
}

std::string owned_topic(std::string_view actor, topic_role role) {
  return std::string{actor}.append("-").append(role_name(role));
}

std::string owner_value(std::string_view actor, topic_role role) {
  return std::string{actor}.append("/").append(role_name(role));
}

bool is_owned(const topic& which) { return which.configs.contains(owner_key); }

bool is_owner_of(std::string_view value, std::string_view topic_name) {
  const auto actor = topic_name.substr(0, topic_name.rfind('-'));
  return !actor.empty() && std::ranges::any_of(topic_roles, [&](topic_role role) {
    return topic_name == owned_topic(actor, role) && value == owner_value(actor, role);
  });
}

bool names_topic(const actor_definition& actor, std::string_view topic_name) {
  return actor.dead_letter_topic == topic_name
         || std::ranges::any_of(std::array{&actor.inputs, &actor.outputs, &actor.tables},
                                [&](const auto* names) { return std::ranges::count(*names, topic_name) > 0; });
}

error unowned_topic_error(std::string_view actor, topic_role role) {
  const std::string name{actor};
  const auto topic = owned_topic(actor, role);
  return {errc::in_use, "topic '" + topic + "' has had records and does not belong to actor '" + name
                            + "': give the actor another name, or hand the topic over with `troupe actor adopt " + name
                            + " " + topic + "`"};
}

} // namespace troupe::metadata
