// How a denial names the missing permission.
#pragma once

#include "runtime/metadata/security_types.hpp"

#include <array>

namespace troupe::metadata {

/// "Alter on the cluster", for the operations and resources that requests need.
inline std::string permission_text(acl_operation operation, acl_resource resource) {
  constexpr std::array operations{"Read",     "Write",         "Create",          "Delete",       "Alter",
                                  "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite"};
  constexpr std::array resources{"topic", "group", "cluster", "transactional id"};
  auto name = [](const auto& names, auto value, auto first) -> std::string {
    return names.at(static_cast<std::size_t>(value) - static_cast<std::size_t>(first));
  };
  return name(operations, operation, acl_operation::read) + " on the " + name(resources, resource, acl_resource::topic);
}

} // namespace troupe::metadata
