#include "actors/operations/permission_check.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/metadata.hpp"

namespace troupe::command {

namespace {

result<void> check_authorized(std::int32_t allowed, security::acl_operation operation, const std::string& resource) {
  if (allowed < 0 || (allowed >> static_cast<int>(operation) & 1) != 0)
    return {};
  return fail(errc::permission_denied,
              "this needs the ACL " + std::string{security::acl_name(operation)} + " on the " + resource);
}

} // namespace

result<void> check_may_alter_cluster(admin_client& admin) {
  if (auto quorum = admin.describe_quorum(); !quorum && is_unavailable(quorum.error()))
    return fail(std::move(quorum));
  auto found = admin.call_any<wire::describe_cluster_response>(wire::describe_cluster_request{true});
  return check_authorized(found ? found->cluster_authorized_operations : -1, security::acl_operation::alter, "cluster");
}

result<void> check_topic_permission(admin_client& admin, security::acl_operation operation, const std::string& topic) {
  const std::vector<wire::metadata_request::metadata_request_topic> topics{{{}, topic}};
  auto found = admin.call_any<wire::metadata_response>(wire::metadata_request{topics, false, false, true});
  return check_authorized(found && !found->topics.empty() ? found->topics[0].topic_authorized_operations : -1,
                          operation, "topic");
}

result<void> check_group_permission(admin_client& admin, security::acl_operation operation, const std::string& group) {
  auto found = admin.call_any<wire::describe_groups_response>(wire::describe_groups_request{{group}, true});
  return check_authorized(found && !found->groups.empty() ? found->groups[0].authorized_operations : -1, operation,
                          "group");
}

} // namespace troupe::command
