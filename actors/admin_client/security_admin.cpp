#include <troupe/security_admin.hpp>

#include "actors/admin_client/routing.hpp"
#include "runtime/security/wire_conversion.hpp"
#include "runtime/wire/scram_credentials.hpp"

namespace troupe {

namespace {

/// Sends the request, and fails on an error in the response or in one of its `items`.
template <class Response, class Items>
result<Items> call_for_items(admin_client& admin, const auto& request, Items Response::*items) {
  auto response = admin.call_any<Response>(request);
  if (!response)
    return fail(std::move(response));
  if constexpr (requires { response->error_code; })
    if (response->error_code != 0)
      return fail(kafka_result(response->error_code, response->error_message));
  auto& found = *response.*items;
  if constexpr (requires { found.front().error_code; })
    for (const auto& item : found)
      if (item.error_code != 0)
        return fail(
            kafka_result(item.error_code, item.error_message).transform_error(naming_permission(Response::api)));
  return std::move(found);
}

} // namespace

result<std::map<std::string, security_admin::user_info>> security_admin::list_users() const {
  wire::describe_user_scram_credentials_request request{.include_details = true};
  request.users.emplace(); // also means all; with null, Kafka sends no response to a user whom it refuses
  auto described = call_for_items(*admin_, request, &wire::describe_user_scram_credentials_response::results);
  if (!described)
    return fail(std::move(described));
  std::map<std::string, user_info> users;
  for (const auto& one : *described) {
    auto& user = users[one.user];
    user.is_essential = one.is_essential;
    user.login_mechanism = one.login_mechanism;
    for (const auto& info : one.credential_infos)
      user.credentials[security::scram_hash{info.mechanism}] = {info.iterations, std::string{info.salt.view()}};
  }
  return users;
}

// Apache Kafka accepts one change per user in a request.
result<void> security_admin::set_password(const std::string& user, const security::secret& password,
                                          const hashes& mechanisms, std::int32_t iterations) const {
  if (password.empty() || mechanisms.empty() || iterations < security::scram_iterations_min
      || iterations > security::scram_iterations_max)
    return fail(errc::invalid_argument, "a credential needs a password, a mechanism, and 4096 to 16384 iterations");
  for (auto hash : mechanisms) {
    auto salt = security::random_text(security::scram_salt_bytes);
    wire::alter_user_scram_credentials_request request;
    request.upsertions.push_back(
        {user, static_cast<std::int8_t>(hash), iterations, bytes::copy_of(salt),
         bytes::copy_of(security::salted_password(hash, password.reveal(), salt, iterations))});
    if (auto done = call_for_items(*admin_, request, &wire::alter_user_scram_credentials_response::results); !done)
      return fail(std::move(done));
  }
  return delete_credentials(user, mechanisms).transform([](int) {});
}

result<bool> security_admin::has_other_password(const std::string& user, const user_info& known,
                                                const security::secret& password) const {
  wire::scram_user_name candidate{user};
  for (const auto& [hash, info] : known.credentials) {
    if (info.salt.empty() || info.iterations < 1 || info.iterations > security::scram_iterations_max)
      return false;
    auto salted = security::salted_password(hash, password.reveal(), info.salt, info.iterations);
    candidate.stored_keys.push_back(bytes::copy_of(security::make_verifier(hash, salted, {}, 0).stored_key));
  }
  return call_for_items(*admin_, wire::describe_user_scram_credentials_request{std::vector{candidate}},
                        &wire::describe_user_scram_credentials_response::results)
      .transform([](const auto& users) { return users.empty() || !users.front().keys_match; });
}

result<int> security_admin::delete_credentials(const std::string& user, const hashes& except) const {
  auto deleted = 0;
  for (auto hash : {security::scram_hash::sha_512, security::scram_hash::sha_256}) {
    if (std::count(except.begin(), except.end(), hash) > 0)
      continue;
    wire::alter_user_scram_credentials_request request;
    request.deletions.push_back({user, static_cast<std::int8_t>(hash)});
    auto response = admin_->call_any<wire::alter_user_scram_credentials_response>(request);
    if (!response)
      return fail(std::move(response));
    for (const auto& outcome : response->results) {
      if (outcome.error_code == 0)
        ++deleted;
      else if (outcome.error_code != wire::number(wire::error_code::resource_not_found))
        return fail(kafka_result(outcome.error_code, outcome.error_message));
    }
  }
  return deleted;
}

result<void> security_admin::delete_user(const std::string& user) const {
  const auto named = naming_permission(wire::api_key::alter_user_scram_credentials);
  return delete_credentials(user, {}).transform_error(named).and_then([&](int deleted) {
    return deleted > 0 ? result<void>{} : fail(errc::not_found, "user '" + user + "' does not exist");
  });
}

result<std::vector<security::acl_binding>> security_admin::list_acls(const security::acl_filter& filter) const {
  wire::describe_acls_request request{security::acl_to_wire<wire::acl_filter_fields>(filter)};
  return call_for_items(*admin_, request, &wire::describe_acls_response::resources)
      .transform([](const auto& resources) {
        std::vector<security::acl_binding> acls;
        for (const auto& resource : resources)
          for (const auto& entry : resource.acls)
            acls.push_back(security::acl_from_wire<security::acl_binding>(resource, entry));
        return acls;
      });
}

result<void> security_admin::create_acls(const std::vector<security::acl_binding>& acls) const {
  wire::create_acls_request request;
  for (const auto& acl : acls)
    request.creations.push_back(security::acl_to_wire<wire::acl_creation>(acl));
  return call_for_items(*admin_, request, &wire::create_acls_response::results).transform([](const auto&) {});
}

result<std::vector<security::acl_binding>>
security_admin::delete_acls(const std::vector<security::acl_filter>& filters) const {
  wire::delete_acls_request request;
  for (const auto& filter : filters)
    request.filters.push_back(security::acl_to_wire<wire::acl_filter_fields>(filter));
  auto outcomes = call_for_items(*admin_, request, &wire::delete_acls_response::filter_results);
  if (!outcomes)
    return fail(std::move(outcomes));
  std::vector<security::acl_binding> deleted;
  for (const auto& outcome : *outcomes)
    for (const auto& match : outcome.matching_acls) {
      if (match.error_code != 0)
        return fail(kafka_result(match.error_code, match.error_message));
      deleted.push_back(security::acl_from_wire<security::acl_binding>(match.acl, match.acl));
    }
  return deleted;
}

result<security_admin::quota_table> security_admin::list_quotas() const {
  auto entries =
      call_for_items(*admin_, wire::describe_client_quotas_request{}, &wire::describe_client_quotas_response::entries);
  if (!entries)
    return fail(std::move(entries));
  quota_table quotas;
  for (const auto& entry : entries->value_or(std::vector<wire::quota_entry>{}))
    if (auto entity = security::entity_from_wire(entry.entity))
      for (const auto& quota : entry.values)
        if (auto type = security::parse_quota_type(quota.key))
          quotas[*entity][*type] = quota.value;
  return quotas;
}

result<void> security_admin::alter_quotas(const std::vector<security::quota_record>& changes,
                                          bool validate_only) const {
  std::map<security::quota_entity, std::vector<wire::quota_operation>> by_entity;
  for (const auto& change : changes)
    by_entity[change.entity].push_back(
        {std::string{security::quota_name(change.type)}, change.value.value_or(0), !change.value});
  wire::alter_client_quotas_request request;
  request.validate_only = validate_only;
  for (auto& [entity, operations] : by_entity)
    request.entries.push_back({security::entity_to_wire(entity), std::move(operations)});
  return call_for_items(*admin_, request, &wire::alter_client_quotas_response::entries).transform([](const auto&) {});
}

} // namespace troupe
