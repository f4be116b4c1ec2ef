#include "runtime/security/acl.hpp"

#include "runtime/metadata/security_image.hpp"
#include "runtime/net/ip_range.hpp"
#include "runtime/security/principal.hpp"
#include "runtime/security/text.hpp"

namespace troupe::security {

namespace {

constexpr std::string_view resource_names[] = {
    "unknown", "any", "topic", "group", "cluster", "transactional-id", "delegation-token", "user"};
constexpr std::string_view pattern_names[] = {"unknown", "any", "match", "literal", "prefixed"};
constexpr std::string_view permission_names[] = {"unknown", "any", "deny", "allow"};
constexpr std::string_view operation_names[] = {"unknown",
                                                "any",
                                                "all",
                                                "read",
                                                "write",
                                                "create",
                                                "delete",
                                                "alter",
                                                "describe",
                                                "cluster-action",
                                                "describe-configs",
                                                "alter-configs",
                                                "idempotent-write",
                                                "create-tokens",
                                                "describe-tokens",
                                                "two-phase-commit"};

template <class Enum>
std::string_view name_or_unknown(std::span<const std::string_view> names, Enum value) {
  auto index = static_cast<std::size_t>(value);
  return names[index < names.size() ? index : 0];
}

} // namespace

std::string_view acl_name(acl_resource resource) { return name_or_unknown(resource_names, resource); }
std::string_view acl_name(acl_pattern pattern) { return name_or_unknown(pattern_names, pattern); }
std::string_view acl_name(acl_operation operation) { return name_or_unknown(operation_names, operation); }
std::string_view acl_name(acl_permission permission) { return name_or_unknown(permission_names, permission); }

std::string to_text(const acl_binding& acl) {
  auto text = std::string{acl_name(acl.permission)} + " " + acl.principal + " ";
  text.append(acl_name(acl.operation)).append(" on ").append(acl_name(acl.resource));
  if (acl.resource != acl_resource::cluster)
    text += (acl.pattern == acl_pattern::prefixed ? " prefix " : " ") + acl.name;
  return acl.host == "*" ? text : text + " from " + acl.host;
}

std::vector<acl_operation> operations_of(acl_resource resource) {
  using enum acl_operation;
  switch (resource) {
  case acl_resource::topic:
    return {read, write, create, remove, alter, describe, describe_configs, alter_configs};
  case acl_resource::group:
    return {read, remove, describe, describe_configs, alter_configs};
  case acl_resource::cluster:
    return {create, alter, describe, cluster_action, describe_configs, alter_configs, idempotent_write};
  case acl_resource::transactional_id:
    return {write, describe, two_phase_commit};
  default:
    return {};
  }
}

result<acl_operation> parse_operation(std::string_view text, acl_resource resource) {
  auto candidates = operations_of(resource);
  candidates.push_back(acl_operation::all);
  std::string choices;
  for (auto operation : candidates) {
    if (is_same_name(acl_name(operation), text))
      return operation;
    choices.append(choices.empty() ? "" : ", ").append(acl_name(operation));
  }
  return fail(errc::invalid_request, "'" + std::string{text} + "' is not an operation on a "
                                         + std::string{acl_name(resource)} + ": use one of " + choices);
}

result<void> validate(const acl_filter& filter) {
  for (auto name :
       {acl_name(filter.resource), acl_name(filter.pattern), acl_name(filter.operation), acl_name(filter.permission)})
    if (name == "unknown")
      return fail(errc::invalid_request, "unknown resource type, pattern type, operation or permission type");
  for (const auto* text : {&filter.name, &filter.principal, &filter.host})
    if (*text && (*text)->size() > metadata::security_name_max_bytes)
      return fail(errc::invalid_request, "a resource name, principal or host is longer than "
                                             + std::to_string(metadata::security_name_max_bytes) + " bytes");
  return {};
}

result<void> validate(const acl_binding& acl) {
  if (auto valid = validate(exact_filter(acl)); !valid)
    return valid;
  if (acl.resource == acl_resource::any || acl.pattern <= acl_pattern::match || acl.operation == acl_operation::any
      || acl.permission == acl_permission::any)
    return fail(errc::invalid_request, "ANY and MATCH are allowed in filters only");
  if (acl.name.empty())
    return fail(errc::invalid_request, "the resource name is empty");
  if (acl.resource == acl_resource::cluster && acl.name != cluster_resource_name)
    return fail(errc::invalid_request, "the cluster resource must be named " + std::string{cluster_resource_name});
  if (acl.principal.find(':') == std::string::npos)
    return fail(errc::invalid_request, "the principal '" + acl.principal + "' must have the form User:NAME");
  if (acl.host.empty() || (acl.host.find('/') != std::string::npos && !net::is_ip_range(acl.host)))
    return fail(errc::invalid_request, "the host '" + acl.host + "' is not an IP address, a CIDR range or *");
  return {};
}

std::string with_principal_type(const std::string& name) {
  auto has_type = is_same_name(std::string_view{name}.substr(0, user_prefix.size()), user_prefix);
  return principal::of_user(has_type ? name.substr(user_prefix.size()) : name).name;
}

result<acl_binding> normalize(acl_binding acl) {
  acl.principal = with_principal_type(acl.principal);
  if (acl.principal == user_prefix)
    return fail(errc::invalid_request, "the principal is empty");
  if (acl.host != "*" && !net::is_ip_range(acl.host))
    return fail(errc::invalid_request, "the host '" + acl.host + "' is not an IP address, a CIDR range or *");
  auto is_wildcard = acl.name == "*" && acl.pattern == acl_pattern::literal;
  if (acl.resource == acl_resource::topic && !is_wildcard && acl.name.find('*') != std::string::npos)
    return fail(errc::invalid_request, "'" + acl.name + "' matches no topic: use a prefixed ACL without the *");
  return validate(acl).transform([&] { return acl; });
}

acl_filter exact_filter(const acl_binding& acl) {
  return {acl.resource, acl.name, acl.pattern, acl.principal, acl.host, acl.operation, acl.permission};
}

} // namespace troupe::security
