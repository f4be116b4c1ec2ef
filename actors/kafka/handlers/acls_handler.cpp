// DescribeAcls, CreateAcls and DeleteAcls.
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/handlers/security_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "actors/security/declared_acls.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/security/wire_conversion.hpp"

namespace troupe::kafka {

namespace {

/// The binding or filter, or nothing with the reason in `outcome`.
template <class Acl>
std::optional<Acl> accept_acl(const operation_context& context, const auto& fields, auto& outcome) {
  auto acl = security::acl_from_wire<Acl>(fields, fields);
  auto valid = permissions::are_enforced(context) ? security::validate(acl) : fail(errc::security_disabled);
  if (valid)
    return acl;
  report_error(outcome, valid.error());
  return std::nullopt;
}

/// Fails all `outcomes` if no principal could change an ACL afterwards, unless the node's own file asks for the change.
void keep_an_administrator(const operation_context& context, const metadata::alter_security& change, auto&& outcomes) {
  const auto* acls = permissions::are_enforced(context) ? context.environment.security->acls() : nullptr;
  auto may_concern_cluster = [](const auto& acl) {
    return acl.resource == acl_resource::cluster || acl.resource == acl_resource::any;
  };
  if (!acls || acls->has_super_users()
      || (std::ranges::none_of(change.new_acls, may_concern_cluster)
          && std::ranges::none_of(change.acl_deletions, may_concern_cluster)))
    return;
  if (const auto* declared = context.environment.security->declared();
      declared && change.acl_deletions.empty()
      && std::ranges::all_of(change.new_acls, [&](const auto& acl) { return declared->is_pending(acl); }))
    return;
  const auto& before = context.view.image->security();
  auto after = before;
  for (const auto& acl : change.new_acls)
    after.replay(metadata::acl_record{acl, true});
  for (const auto& filter : change.acl_deletions)
    for (const auto& acl : after.find_acls(filter))
      after.replay(metadata::acl_record{acl, false});
  if (acls->has_administrator(after) || !acls->has_administrator(before))
    return;
  for (auto& outcome : outcomes)
    if (outcome.error_code == 0)
      report_error(outcome,
                   {errc::policy_violation, "no user could change ACLs afterwards: first allow an administrator "
                                            "Alter on the cluster, or set super_users"});
}

class create_acls_operation final
    : public security_operation<wire::create_acls_response, &wire::create_acls_response::results> {
public:
  void start(const operation_context& context, const wire::create_acls_request& request) {
    metadata::alter_security change;
    for (const auto& creation : request.creations)
      if (auto acl = accept_acl<metadata::acl_binding>(context, creation, results().emplace_back()))
        change.new_acls.push_back(std::move(*acl));
    keep_an_administrator(context, change, results());
    submit(context, std::move(change));
  }
};

class delete_acls_operation final
    : public security_operation<wire::delete_acls_response, &wire::delete_acls_response::filter_results> {
public:
  void start(const operation_context& context, const wire::delete_acls_request& request) {
    metadata::alter_security change;
    for (const auto& fields : request.filters)
      if (auto filter = accept_acl<metadata::acl_filter>(context, fields, results().emplace_back()))
        change.acl_deletions.push_back(std::move(*filter));
    keep_an_administrator(context, change, results());
    submit(context, std::move(change));
  }

private:
  void on_applied(const metadata::alter_security_reply& reply) override {
    auto deleted = reply.deleted_acls.begin();
    for (auto& outcome : results())
      if (outcome.error_code == 0 && deleted != reply.deleted_acls.end())
        for (const auto& acl : *deleted++)
          outcome.matching_acls.push_back({0, {}, security::acl_to_wire<wire::acl_creation>(acl)});
  }
};

} // namespace

result<operation_ptr> handle_describe_acls(const operation_context& context, const wire::request_header& header,
                                           const bytes& body) {
  auto request = wire::decode<wire::describe_acls_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  wire::describe_acls_response response;
  auto filter = accept_acl<metadata::acl_filter>(context, *request, response);
  metadata::alter_security planned;
  for (const auto& creation : request->planned_creations)
    if (auto acl = accept_acl<metadata::acl_binding>(context, creation, response))
      planned.new_acls.push_back(std::move(*acl));
  for (const auto& fields : request->planned_deletions)
    if (auto deletion = accept_acl<metadata::acl_filter>(context, fields, response))
      planned.acl_deletions.push_back(std::move(*deletion));
  keep_an_administrator(context, planned, std::span{&response, 1});
  if (!filter || response.error_code != 0)
    return answer(std::move(response));
  auto pattern_of = [](const auto& of) { return std::tie(of.resource_type, of.resource_name, of.pattern_type); };
  for (const auto& binding : context.view.image->security().find_acls(*filter)) {
    auto acl = security::acl_to_wire<wire::acl_creation>(binding);
    if (response.resources.empty() || pattern_of(response.resources.back()) != pattern_of(acl))
      response.resources.push_back({acl.resource_type, acl.resource_name, acl.pattern_type});
    response.resources.back().acls.push_back({acl.principal, acl.host, acl.operation, acl.permission_type});
  }
  return answer(std::move(response));
}

result<operation_ptr> handle_create_acls(const operation_context& context, const wire::request_header& header,
                                         const bytes& body) {
  return begin<create_acls_operation, wire::create_acls_request>(context, header, body);
}

result<operation_ptr> handle_delete_acls(const operation_context& context, const wire::request_header& header,
                                         const bytes& body) {
  return begin<delete_acls_operation, wire::delete_acls_request>(context, header, body);
}

} // namespace troupe::kafka
