#include "runtime/metadata/topic_owner.hpp"

#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/image.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

constexpr std::string_view retired_owner_suffix = "/retired";

} // namespace

std::string_view role_name(topic_role role) {
  constexpr std::array<std::string_view, topic_roles.size()> names{"changelog", "repartition", "replay", "failed"};
  return names.at(static_cast<std::size_t>(role));
}

std::string owned_topic(std::string_view actor, topic_role role) {
  return std::string{actor}.append("-").append(role_name(role));
}

std::string letter_topic(const actor_definition& actor) {
  return actor.dead_letter_topic.empty() ? owned_topic(actor.name, topic_role::failed) : actor.dead_letter_topic;
}

std::string owner_value(std::string_view actor, topic_role role) {
  return std::string{actor}.append("/").append(role_name(role));
}

std::string retired_owner_value(std::string_view actor, topic_role role) {
  return owner_value(actor, role).append(retired_owner_suffix);
}

std::optional<topic_role> role_of_owner(std::string_view value) {
  const auto actor = value.substr(0, value.find('/'));
  for (const auto role : topic_roles)
    if (value.starts_with(owner_value(actor, role)))
      return role;
  return std::nullopt;
}

bool is_current_owner(std::string_view value) { return !value.empty() && !value.ends_with(retired_owner_suffix); }

bool is_owned(const topic& which) {
  const auto owner = which.configs.find(owner_key);
  return owner != which.configs.end() && is_current_owner(owner->second) && !which.is_mirror();
}

bool is_owner_of(std::string_view value, std::string_view topic_name) {
  const auto actor = topic_name.substr(0, topic_name.rfind('-'));
  return !actor.empty() && std::ranges::any_of(topic_roles, [&](topic_role role) {
    return topic_name == owned_topic(actor, role)
           && (value == owner_value(actor, role) || value == retired_owner_value(actor, role));
  });
}

bool names_topic(const actor_definition& actor, std::string_view topic_name) {
  return actor.dead_letter_topic == topic_name
         || std::ranges::any_of(std::array{&actor.inputs, &actor.outputs, &actor.tables},
                                [&](const auto* names) { return std::ranges::count(*names, topic_name) > 0; });
}

bool writes_topic(const actor_definition& actor, std::string_view topic_name) {
  return actor.dead_letter_topic == topic_name || std::ranges::count(actor.outputs, topic_name) > 0;
}

bool serves_named_topic(const acl_binding& acl, const actor_definition& actor) {
  if (acl.resource != acl_resource::topic)
    return false;
  if (acl.operation == acl_operation::read)
    return std::ranges::count(actor.inputs, acl.name) > 0 || std::ranges::count(actor.tables, acl.name) > 0;
  return acl.operation == acl_operation::write && writes_topic(actor, acl.name);
}

std::optional<std::string> find_claimant(std::string_view actor, topic_role role, const topic_users& users) {
  const auto topic = owned_topic(actor, role);
  const auto is_claim = role == topic_role::changelog ? writes_topic : names_topic;
  for (const auto& other : users.actors)
    if (other.name != actor && is_claim(other, topic))
      return actor_owner(other.name);
  const auto& files = users.files_of_topic;
  const auto is_in_own_file = std::ranges::find_first_of(files, users.files_of_actor) != files.end();
  if (users.files_of_actor.empty() || files.empty() || is_in_own_file)
    return std::nullopt;
  return *files.begin();
}

error unowned_topic_error(std::string_view actor, topic_role role) {
  const std::string name{actor};
  const auto topic = owned_topic(actor, role);
  return {errc::in_use,
          "topic '" + topic + "' has had records and does not belong to actor '" + name
              + (role == topic_role::failed ? "': set a dead_letter_topic, " : "': ")
              + "delete the topic, give the actor another name, or hand the topic over with `troupe actor adopt " + name
              + " " + topic + "`"};
}

} // namespace troupe::metadata
