#include "actors/operations/security_changes.hpp"

#include "actors/admin_client/declaration_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/permission_check.hpp"
#include "runtime/security/wire_conversion.hpp"

namespace troupe::operations {

result<security_admin::user_info> expect_user(admin_client& admin, const std::string& name, bool is_new) {
  auto users = security_admin{admin}.list_users();
  if (users && users->contains(name) == is_new)
    return fail(is_new ? errc::invalid_argument : errc::not_found,
                "user '" + name + (is_new ? "' already exists: use `troupe user alter`" : "' does not exist"));
  return users.transform([&](auto all) { return all[name]; });
}

result<void> write_user(admin_client& admin, const config::user_entry& user, const security::secret& password,
                        bool is_dry_run) {
  return is_dry_run ? check_may_alter_cluster(admin)
                    : security_admin{admin}.set_password(user.name, password, user.mechanisms, user.iterations);
}

result<std::vector<std::string>> dropped_mechanisms(const config::user_entry& user,
                                                    const security_admin::user_info& known) {
  std::vector<std::string> dropped;
  for (const auto& [hash, credential] : known.credentials)
    if (std::ranges::count(user.mechanisms, hash) == 0)
      dropped.emplace_back(security::name(security::mechanism_of(hash)));
  if (std::ranges::count(dropped, known.login_mechanism) > 0)
    return fail(errc::invalid_request,
                "this would delete the " + known.login_mechanism
                    + " credential that you are logged in with: first log in with the other mechanism");
  return dropped;
}

// The broker would refuse only one of the requests, after the other had deleted a credential.
result<void> delete_user(admin_client& admin, const std::string& name, bool is_dry_run) {
  auto known = expect_user(admin, name, false);
  if (!known)
    return fail(std::move(known));
  if (!known->login_mechanism.empty())
    return fail(errc::invalid_request, "you are logged in as user '" + name
                                           + "', and deleting it could lock you out: log in as another administrator");
  return is_dry_run ? check_may_alter_cluster(admin) : security_admin{admin}.delete_user(name);
}

result<void> check_acl_change(admin_client& admin, const acl_list& added, const acl_list& removed) {
  using filter = wire::acl_filter_fields;
  wire::describe_acls_request request{security::acl_to_wire<filter>(security::acl_filter{acl_resource::cluster})};
  std::ranges::transform(added, std::back_inserter(request.planned_creations),
                         [](const auto& acl) { return security::acl_to_wire<wire::acl_creation>(acl); });
  std::ranges::transform(removed, std::back_inserter(request.planned_deletions),
                         [](const auto& acl) { return security::acl_to_wire<filter>(security::exact_filter(acl)); });
  return admin.call_any<wire::describe_acls_response>(request)
      .and_then([](const auto& response) { return kafka_result(response.error_code, response.error_message); })
      .and_then([&] { return check_may_alter_cluster(admin); });
}

result<void> add_acls(admin_client& admin, const acl_list& acls, bool is_dry_run) {
  return is_dry_run ? check_acl_change(admin, acls, {}) : security_admin{admin}.create_acls(acls);
}

result<void> add_acls_by_hand(admin_client& admin, const acl_list& acls, bool is_dry_run) {
  // First, because the new ACLs may deny the caller these requests.
  auto recorded = is_dry_run ? metadata::owners_by_entry{} : admin_requests::list_declarations(admin);
  if (!recorded && admin_requests::is_unavailable(recorded.error()))
    return fail(std::move(recorded));
  metadata::owners_by_entry granted;
  const auto is_actor = [](const std::string& owner) { return owner.starts_with(metadata::actor_owner_prefix); };
  for (const auto& acl : acls)
    if (const auto entry = metadata::declared_entry(acl);
        recorded && recorded->contains(entry) && std::ranges::all_of(recorded->at(entry), is_actor))
      granted[entry] = recorded->at(entry);
  return (granted.empty() ? result<void>{} : admin_requests::alter_declarations(admin, {}, granted)).and_then([&] {
    return add_acls(admin, acls, is_dry_run);
  });
}

result<acl_list> remove_acls(admin_client& admin, const acl_list& acls, bool is_dry_run) {
  if (is_dry_run)
    return check_acl_change(admin, {}, acls).transform([&] { return acls; });
  std::vector<security::acl_filter> filters;
  std::ranges::transform(acls, std::back_inserter(filters), security::exact_filter);
  return security_admin{admin}.delete_acls(filters);
}

} // namespace troupe::operations
