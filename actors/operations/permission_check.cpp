#include "actors/operations/permission_check.hpp"

#include "actors/admin_client/routing.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/metadata.hpp"

namespace troupe::command {

namespace {

result<void> check_authorized(const result<std::int32_t>& allowed, security::acl_operation operation,
                              const std::string& resource) {
  const auto acl = "the ACL " + std::string{security::acl_name(operation)} + " on the " + resource;
  if (!allowed)
    return fail(allowed.error().code, "cannot check " + acl + ": " + allowed.error().detail);
  if (*allowed < 0 || (*allowed >> static_cast<int>(operation) & 1) != 0)
    return {};
  return fail(errc::permission_denied, "this needs " + acl);
}

/// Of the one resource in a response. A user who may not describe it has none.
template <class Entry>
result<std::int32_t> operations_in(const std::vector<Entry>& entries, std::int32_t Entry::*operations) {
  using enum wire::error_code;
  if (entries.size() != 1)
    return fail(only_entry_error(entries));
  const auto code = static_cast<wire::error_code>(entries.front().error_code);
  if (code == topic_authorization_failed || code == group_authorization_failed)
    return 0;
  if (entries.front().*operations >= 0 || code == none || code == group_id_not_found)
    return entries.front().*operations;
  return fail(only_entry_error(entries));
}

} // namespace

result<void> check_may_alter_cluster(admin_client& admin) {
  if (auto quorum = admin.describe_quorum(); !quorum && is_unavailable(quorum.error()))
    return fail(std::move(quorum));
  auto allowed = admin.call_any<wire::describe_cluster_response>(wire::describe_cluster_request{true})
                     .and_then([](const auto& found) {
                       return kafka_result(found.error_code, found.error_message).map([&] {
                         return found.cluster_authorized_operations;
                       });
                     });
  return check_authorized(allowed, security::acl_operation::alter, "cluster");
}

result<void> check_topic_permission(admin_client& admin, security::acl_operation operation, const std::string& topic) {
  const std::vector<wire::metadata_request::metadata_request_topic> topics{{{}, topic}};
  auto allowed =
      admin.call_any<wire::metadata_response>(wire::metadata_request{topics, false, false, true})
          .and_then([](const auto& found) {
            return operations_in(found.topics,
                                 &wire::metadata_response::metadata_response_topic::topic_authorized_operations);
          });
  return check_authorized(allowed, operation, "topic");
}

result<void> check_group_permission(admin_client& admin, security::acl_operation operation, const std::string& group) {
  using response = wire::describe_groups_response;
  std::int32_t allowed = 0;
  auto take = [&](const response& found) {
    return operations_in(found.groups, &response::described_group::authorized_operations).map([&](auto all) {
      allowed = all;
    });
  };
  auto asked = admin_routing{admin}.to_coordinator<response>(coordinator_type::group, group,
                                                             wire::describe_groups_request{{group}, true}, take);
  return check_authorized(asked.map([&](auto) { return allowed; }), operation, "group");
}

} // namespace troupe::command
