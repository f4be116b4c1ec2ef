#include "config/cluster/security_entries.hpp"

#include "config/text/quantity.hpp"
#include "config/text/variables.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/security/text.hpp"

#include <charconv>
#include <set>

namespace troupe::config {

namespace {

using security::acl_operation;
using security::acl_resource;

result<std::set<acl_operation>> granted_operations(const acl_grant& grant, acl_resource resource) {
  std::set<acl_operation> operations;
  for (const auto& name : grant.operations) {
    auto operation = security::parse_operation(name, resource);
    if (!operation)
      return fail(std::move(operation));
    operations.insert(*operation);
  }
  if (grant.producer && resource == acl_resource::topic)
    operations.insert({acl_operation::write, acl_operation::describe, acl_operation::create});
  if (grant.producer && resource == acl_resource::transactional_id)
    operations.insert({acl_operation::write, acl_operation::describe});
  if (grant.consumer && resource == acl_resource::topic)
    operations.insert({acl_operation::read, acl_operation::describe});
  if (grant.consumer && resource == acl_resource::group)
    operations.insert(acl_operation::read);
  if (operations.empty())
    return fail(errc::invalid_argument, "no operation is given for the " + std::string{security::acl_name(resource)});
  return operations;
}

constexpr std::size_t acls_per_grant_max = 100'000;

bool is_byte_rate(security::quota_type type) { return security::quota_name(type).ends_with("byte_rate"); }

} // namespace

result<security::secret> user_entry::read_password() const {
  if (password_env.empty())
    return security::read_secret_file(password_file);
  auto value = environment_variable(password_env).value_or("");
  if (value.empty())
    return fail(errc::invalid_config, "the environment variable " + password_env + " is not set or empty");
  return security::secret{std::move(value)};
}

result<std::vector<security::scram_hash>> parse_scram_mechanisms(const std::vector<std::string>& names) {
  std::set<security::scram_hash> hashes;
  for (const auto& name : names) {
    auto mechanism = security::parse_mechanism(name);
    if (!mechanism || security::mechanism_of(security::hash_of(*mechanism)) != mechanism)
      return fail(errc::invalid_argument, "'" + name + "' is neither SCRAM-SHA-256 nor SCRAM-SHA-512");
    hashes.insert(security::hash_of(*mechanism));
  }
  return std::vector(hashes.begin(), hashes.end());
}

std::vector<std::pair<acl_resource, std::string>> acl_grant::resources() const {
  std::vector<std::pair<acl_resource, std::string>> all;
  for (auto [resource, names] : {std::pair{acl_resource::topic, &topics},
                                 {acl_resource::group, &groups},
                                 {acl_resource::transactional_id, &transactional_ids}})
    for (const auto& name : *names)
      all.emplace_back(resource, name);
  if (cluster)
    all.emplace_back(acl_resource::cluster, security::cluster_resource_name);
  return all;
}

result<std::vector<security::acl_binding>> acl_grant::expand() const {
  if (principals.empty() || resources().empty())
    return fail(errc::invalid_argument,
                "an ACL needs a principal, and a topic, group, transactional id or the cluster");
  auto permission = deny ? security::acl_permission::deny : security::acl_permission::allow;
  auto addresses = hosts.empty() ? std::vector<std::string>{"*"} : hosts;
  if (resources().size() * principals.size() * addresses.size() > acls_per_grant_max)
    return fail(errc::invalid_argument, "it has more than " + std::to_string(acls_per_grant_max)
                                            + " combinations of principal, host and resource");
  std::set<security::acl_binding> acls;
  for (const auto& [resource, name] : resources()) {
    auto granted = granted_operations(*this, resource);
    if (!granted)
      return fail(std::move(granted));
    auto pattern = prefixed && resource != acl_resource::cluster ? security::acl_pattern::prefixed
                                                                 : security::acl_pattern::literal;
    for (const auto& principal : principals)
      for (const auto& host : addresses)
        for (auto operation : *granted) {
          auto acl = security::normalize({resource, name, pattern, principal, host, operation, permission});
          if (!acl)
            return fail(std::move(acl));
          acls.insert(std::move(*acl));
        }
  }
  return std::vector(acls.begin(), acls.end());
}

namespace {

/// Refuses the spellings of a name that would be stored, but limit nobody.
result<void> check_quota_names(const security::quota_entity& entity) {
  constexpr std::string_view principal_prefix = "User:";
  if (entity.user && entity.user->starts_with(principal_prefix))
    return fail(errc::invalid_argument, "a quota names its user without 'User:', so write '"
                                            + entity.user->substr(principal_prefix.size()) + "'");
  for (const auto& part : security::entity_parts)
    if (const auto& name = entity.*part.name; name && strings::trim(*name) != *name)
      return fail(errc::invalid_argument,
                  "the " + std::string{part.type} + " '" + *name + "' starts or ends with white space: remove it");
  return {};
}

} // namespace

result<security::quota_entity> parse_quota_entity(security::quota_entity written) {
  for (const auto& part : security::entity_parts) {
    auto& name = written.*part.name;
    if (name && name->empty())
      return fail(errc::invalid_argument, "the " + std::string{part.type} + " is empty: give a name or <default>");
    if (name == security::default_entity_name)
      name->clear();
  }
  auto type = written.ip ? security::quota_type::connection_creation_rate : security::quota_type::request_percentage;
  return security::normalize(security::quota_record{std::move(written), type}).transform([](const auto& valid) {
    return valid.entity;
  });
}

result<security::quota_record> parse_quota(const security::quota_entity& entity, std::string_view key,
                                           std::optional<std::string_view> value) {
  auto type = security::parse_quota_type(key);
  if (!type)
    return fail(std::move(type));
  security::quota_record change{entity, *type};
  if (value) { // a quota under such a name can still be deleted
    if (auto named = check_quota_names(entity); !named)
      return fail(std::move(named));
    auto size = is_byte_rate(*type) ? parse_size_bytes(*value) : std::nullopt;
    change.value = size ? std::optional{static_cast<double>(*size)} : metadata::to_float64(*value);
    if (!change.value)
      return fail(errc::invalid_argument, std::string{key} + " is '" + std::string{*value} + "': expected a number"
                                              + (is_byte_rate(*type) ? " of bytes per second, such as 10MiB" : ""));
  }
  return security::normalize(std::move(change));
}

std::string format_quota(security::quota_type type, double value) {
  if (is_byte_rate(type) && value >= 0 && value < 0x1p63)
    return format_size(static_cast<std::int64_t>(value));
  char text[32];
  return {text, std::to_chars(text, std::end(text), value).ptr};
}

} // namespace troupe::config
