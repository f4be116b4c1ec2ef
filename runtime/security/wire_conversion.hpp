// ACLs and quota entities to and from their form in Kafka's protocol, for brokers and clients.
#pragma once

#include "runtime/security/acl.hpp"
#include "runtime/security/quota.hpp"
#include "runtime/wire/acls.hpp"
#include "runtime/wire/client_quotas.hpp"

#include <algorithm>

namespace troupe::security {

/// `Acl` is acl_binding or acl_filter. The result is not validated.
template <class Acl>
Acl acl_from_wire(const auto& resource, const auto& entry) {
  return {acl_resource{resource.resource_type},
          resource.resource_name,
          acl_pattern{resource.pattern_type},
          entry.principal,
          entry.host,
          acl_operation{entry.operation},
          acl_permission{entry.permission_type}};
}

/// `Fields` is wire::acl_creation or wire::acl_filter_fields.
template <class Fields>
Fields acl_to_wire(const auto& acl) {
  auto number = [](auto value) { return static_cast<std::int8_t>(value); };
  return {number(acl.resource),  acl.name, number(acl.pattern), acl.principal, acl.host, number(acl.operation),
          number(acl.permission)};
}

inline std::vector<wire::quota_entity_part> entity_to_wire(const quota_entity& entity) {
  std::vector<wire::quota_entity_part> parts;
  for (const auto& part : entity_parts)
    if (const auto& name = entity.*part.name)
      parts.push_back({std::string{part.type}, name->empty() ? std::nullopt : name});
  return parts;
}

/// Error: invalid_request.
inline result<quota_entity> entity_from_wire(const std::vector<wire::quota_entity_part>& parts) {
  quota_entity entity;
  for (const auto& given : parts) {
    auto part =
        std::find_if(entity_parts.begin(), entity_parts.end(), [&](auto& p) { return p.type == given.entity_type; });
    if (part == entity_parts.end() || entity.*part->name)
      return fail(errc::invalid_request, "the entity types are user, client-id and ip, and each may appear once");
    if (given.entity_name && given.entity_name->empty())
      return fail(errc::invalid_request, "the " + given.entity_type + " is empty");
    entity.*part->name = given.entity_name.value_or("");
  }
  if (entity.ip && parts.size() > 1)
    return fail(errc::invalid_request, "ip cannot be combined with user or client-id");
  return entity;
}

} // namespace troupe::security
