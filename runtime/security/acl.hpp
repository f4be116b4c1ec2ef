// Names and validation of ACLs.
#pragma once

#include "runtime/metadata/security_types.hpp"
#include <troupe/error.hpp>

#include <vector>

namespace troupe::security {

using metadata::acl_binding;
using metadata::acl_filter;
using metadata::acl_operation;
using metadata::acl_pattern;
using metadata::acl_permission;
using metadata::acl_resource;

constexpr std::string_view cluster_resource_name = "kafka-cluster";

/// "transactional-id", "describe-configs"; "unknown" for a number out of range.
std::string_view acl_name(acl_resource resource);
std::string_view acl_name(acl_pattern pattern);
std::string_view acl_name(acl_operation operation);
std::string_view acl_name(acl_permission permission);

/// "allow User:alice read on topic orders"
std::string to_text(const acl_binding& acl);

/// The operations that apply to a resource type, besides `all`.
std::vector<acl_operation> operations_of(acl_resource resource);
/// Also accepts Kafka's spellings. Error: invalid_request, with the operations of the resource type.
result<acl_operation> parse_operation(std::string_view text, acl_resource resource);

/// Error: invalid_request.
result<void> validate(const acl_binding& acl);
result<void> validate(const acl_filter& filter);

/// For a binding that a person wrote: prefixes a bare user name with "User:", validates, and also rejects a host or a
/// name that could never match.
result<acl_binding> normalize(acl_binding acl);
std::string with_principal_type(const std::string& name);

/// The filter that selects this binding only.
acl_filter exact_filter(const acl_binding& acl);

} // namespace troupe::security
