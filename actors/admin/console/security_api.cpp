// Users, ACLs and quotas.
#include "actors/admin/console/api.hpp"
#include "actors/operations/acl_checks.hpp"
#include "actors/operations/security_changes.hpp"
#include "config/cluster/security_entries.hpp"

#include <set>
#include <troupe/security_admin.hpp>

namespace troupe::admin {

namespace {

constexpr std::size_t acl_combinations_max = 1'000;

result<json> get_users(api_call& call) {
  return security_admin{call.admin}.list_users().transform([](const auto& users) {
    auto rows = json::array();
    for (const auto& [user, info] : users)
      for (const auto& [hash, credential] : info.credentials)
        rows.push_back({{"user", user},
                        {"mechanism", hash == security::scram_hash::sha_256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"},
                        {"iterations", credential.iterations},
                        {"essential", info.is_essential}});
    return json{{"users", std::move(rows)}};
  });
}

json acl_json(const security::acl_binding& acl) {
  using security::acl_name;
  return {{"principal", acl.principal},
          {"permission", acl_name(acl.permission)},
          {"operation", acl_name(acl.operation)},
          {"resource", acl_name(acl.resource)},
          {"pattern", acl_name(acl.pattern)},
          {"name", acl.name},
          {"host", acl.host}};
}

json acls_json(const std::vector<security::acl_binding>& acls) {
  auto rows = json::array();
  for (const auto& acl : acls)
    rows.push_back(acl_json(acl));
  return {{"acls", std::move(rows)}};
}

result<json> get_acls(api_call& call) { return security_admin{call.admin}.list_acls().transform(acls_json); }

result<json> get_quotas(api_call& call) {
  return security_admin{call.admin}.list_quotas().transform([](const auto& quotas) {
    auto rows = json::array();
    for (const auto& [entity, values] : quotas)
      for (const auto& [type, value] : values)
        rows.push_back({{"user", or_null(entity.user)},
                        {"client_id", or_null(entity.client_id)},
                        {"ip", or_null(entity.ip)},
                        {"quota", security::quota_name(type)},
                        {"value", value}});
    return json{{"quotas", std::move(rows)}};
  });
}

/// A new password keeps the user's mechanisms and its highest iteration count.
template <bool IsNew>
result<json> post_user(api_call& call) {
  config::user_entry user;
  user.name = call.arguments.text("name");
  const security::secret password{call.arguments.text("password")};
  if (password.reveal().empty())
    return fail(errc::invalid_argument, "the password is empty");
  auto known = operations::expect_user(call.admin, user.name, IsNew);
  if (!known)
    return fail(std::move(known));
  if (!IsNew)
    user.mechanisms.clear();
  for (const auto& [hash, credential] : known->credentials) {
    user.mechanisms.push_back(hash);
    user.iterations = std::max(user.iterations, credential.iterations);
  }
  return operations::write_user(call.admin, user, password, call.arguments.flag("dry_run")).transform(acknowledged);
}

result<json> post_user_deletion(api_call& call) {
  return operations::delete_user(call.admin, call.arguments.text("name"), call.arguments.flag("dry_run"))
      .transform(acknowledged);
}

result<json> post_acls(api_call& call) {
  const auto& arguments = call.arguments;
  const config::acl_grant grant{.principals = arguments.lines("principals"),
                                .hosts = arguments.lines("hosts"),
                                .topics = arguments.lines("topics"),
                                .groups = arguments.lines("groups"),
                                .transactional_ids = arguments.lines("transactional_ids"),
                                .cluster = arguments.flag("cluster"),
                                .operations = arguments.lines("operations"),
                                .producer = arguments.flag("producer"),
                                .consumer = arguments.flag("consumer"),
                                .prefixed = arguments.flag("prefixed"),
                                .deny = arguments.flag("deny")};
  if (grant.principals.size() * std::max<std::size_t>(grant.hosts.size(), 1) * grant.resources().size()
          * std::max<std::size_t>(grant.operations.size(), 1)
      > acl_combinations_max)
    return fail(errc::invalid_argument, "that is more than " + std::to_string(acl_combinations_max)
                                            + " ACLs; use a prefix, or `troupe acl add`");
  auto acls = grant.expand().and_then(operations::check_new_acls);
  if (!acls)
    return fail(std::move(acls));
  // A user who may not list ACLs may not add any either, and that refusal is the one to report and audit.
  auto known = security_admin{call.admin}.list_acls();
  if (!known && known.error() != errc::permission_denied)
    return fail(std::move(known));
  if (auto added = operations::add_acls_by_hand(call.admin, *acls, arguments.flag("dry_run")); !added)
    return fail(std::move(added));
  std::set<security::acl_binding> existing;
  if (known)
    existing.insert(known->begin(), known->end());
  const auto existing_count = std::erase_if(*acls, [&](const auto& acl) { return existing.contains(acl); });
  auto out = acls_json(*acls);
  out["existing"] = existing_count;
  return out;
}

/// Takes one row of `acls`, so that no argument can act as a wildcard.
result<json> post_acl_deletion(api_call& call) {
  const security_admin cluster{call.admin};
  auto acls = cluster.list_acls();
  if (!acls)
    return fail(std::move(acls));
  json wanted;
  for (const auto& field : call.request.route->parameters)
    if (field.is_required)
      wanted[std::string{field.name}] = call.arguments.text(field.name);
  for (const auto& acl : *acls)
    if (acl_json(acl) == wanted)
      return operations::remove_acls(call.admin, {acl}, call.arguments.flag("dry_run")).transform(acls_json);
  return fail(errc::not_found, "there is no such ACL");
}

/// Removes the quota on the route that has no value.
result<json> post_quota(api_call& call) {
  const auto& arguments = call.arguments;
  security::quota_entity written;
  written.user = arguments.optional_text("user");
  written.client_id = arguments.optional_text("client_id");
  written.ip = arguments.optional_text("ip");
  return config::parse_quota_entity(written)
      .and_then([&](const auto& entity) {
        return config::parse_quota(entity, arguments.text("quota"), arguments.optional_text("value"));
      })
      .and_then([&](const auto& change) {
        return security_admin{call.admin}.alter_quotas({change}, call.arguments.flag("dry_run"));
      })
      .transform(acknowledged);
}

} // namespace

route_list security_api() {
  auto text = [](std::string_view name) { return parameter::text(name); };
  auto needed = [](std::string_view name) { return parameter::text(name).required(); };
  auto flag = parameter::flag;
  return {
      {"users", route_kind::read, get_users},
      {"users/create", route_kind::write, post_user<true>, {needed("name"), needed("password"), flag("dry_run")}},
      {"users/alter", route_kind::write, post_user<false>, {needed("name"), needed("password"), flag("dry_run")}},
      {"users/delete", route_kind::write, post_user_deletion, {needed("name"), flag("dry_run")}},
      {"acls", route_kind::read, get_acls},
      {"acls/create",
       route_kind::write,
       post_acls,
       {needed("principals"), text("hosts"), text("topics"), text("groups"), text("transactional_ids"), flag("cluster"),
        text("operations"), flag("producer"), flag("consumer"), flag("prefixed"), flag("deny"), flag("dry_run")}},
      {"acls/delete",
       route_kind::write,
       post_acl_deletion,
       {needed("principal"), needed("permission"), needed("operation"), needed("resource"), needed("pattern"),
        needed("name"), needed("host"), flag("dry_run")}},
      {"quotas", route_kind::read, get_quotas},
      {"quotas/set",
       route_kind::write,
       post_quota,
       {text("user"), text("client_id"), text("ip"), needed("quota"), needed("value"), flag("dry_run")}},
      {"quotas/delete",
       route_kind::write,
       post_quota,
       {text("user"), text("client_id"), text("ip"), needed("quota"), flag("dry_run")}}};
}

} // namespace troupe::admin
