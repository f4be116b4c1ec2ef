// For the dry run of a request that the protocol cannot validate.
#pragma once

#include "runtime/security/acl.hpp"
#include <troupe/admin.hpp>

namespace troupe::command {

/// By the authorized operations that a broker reports. A missing ACL is permission_denied, and any other error
/// means that the permission is unknown.
result<void> check_may_alter_cluster(admin_client& admin);
result<void> check_topic_permission(admin_client& admin, security::acl_operation operation, const std::string& topic);
result<void> check_group_permission(admin_client& admin, security::acl_operation operation, const std::string& group);

} // namespace troupe::command
