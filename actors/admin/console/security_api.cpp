// Users, ACLs and quotas.
#include "actors/admin/console/api.hpp"

#include <troupe/security_admin.hpp>

namespace troupe::admin {

namespace {

result<json> get_users(api_call& call) {
  return security_admin{call.admin}.list_users().map([](const auto& users) {
    auto rows = json::array();
    for (const auto& [user, info] : users)
      for (const auto& [hash, credential] : info.credentials)
        rows.push_back({{"user", user},
                        {"mechanism", hash == security::scram_hash::sha_256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"},
                        {"iterations", credential.iterations}});
    return json{{"users", std::move(rows)}};
  });
}

result<json> get_acls(api_call& call) {
  return security_admin{call.admin}.list_acls().map([](const auto& acls) {
    using security::acl_name;
    auto rows = json::array();
    for (const auto& acl : acls)
      rows.push_back({{"principal", acl.principal},
                      {"permission", acl_name(acl.permission)},
                      {"operation", acl_name(acl.operation)},
                      {"resource", acl_name(acl.resource)},
                      {"pattern", acl_name(acl.pattern)},
                      {"name", acl.name},
                      {"host", acl.host}});
    return json{{"acls", std::move(rows)}};
  });
}

result<json> get_quotas(api_call& call) {
  return security_admin{call.admin}.list_quotas().map([](const auto& quotas) {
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

} // namespace

route_list security_api() {
  return {{"users", route_kind::read, get_users},
          {"acls", route_kind::read, get_acls},
          {"quotas", route_kind::read, get_quotas}};
}

} // namespace troupe::admin
