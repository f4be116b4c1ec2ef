// The names under which the metadata remembers deleted resources, so that a node that starts with an old topology file
// does not create them again. The kinds are those of a plan: topic, actor, link, user, acl and quota.
#pragma once

#include "runtime/metadata/security_types.hpp"

namespace troupe::metadata {

/// Of each kind. A further one replaces the oldest.
constexpr std::size_t deleted_names_max = 10'000;
/// A type of resource in DescribeConfigs. Its name is a kind, and its keys are the deleted names.
constexpr std::int8_t deletions_resource = 65;

inline std::string deletion_name(const acl_binding& acl) {
  auto number = [](auto code) { return std::to_string(static_cast<int>(code)) + '\n'; };
  return number(acl.resource) + number(acl.pattern) + number(acl.operation) + number(acl.permission) + acl.principal
         + '\n' + acl.host + '\n' + acl.name;
}

inline std::string deletion_name(const quota_entity& entity) {
  auto part = [](const std::optional<std::string>& name) { return name ? '=' + *name + '\n' : "\n"; };
  return part(entity.user) + part(entity.client_id) + part(entity.ip);
}

} // namespace troupe::metadata
