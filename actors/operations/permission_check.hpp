// For the dry run of a request that the protocol cannot validate.
#pragma once

#include "actors/operations/actor/actor_replay.hpp"
#include "runtime/security/acl.hpp"
#include <troupe/admin.hpp>

namespace troupe::operations {

using security::acl_operation;
using security::acl_resource;

struct needed_permission {
  acl_operation operation;
  acl_resource resource;
  std::string name{};
};

/// While it exists, the permission checks of this process pass, and it receives what they would have failed with. A dry
/// run on the command line then still shows its plan.
class permission_warnings {
public:
  explicit permission_warnings(std::function<void(const error&)> warn);
  ~permission_warnings();
  permission_warnings(const permission_warnings&) = delete;
  permission_warnings& operator=(const permission_warnings&) = delete;

  /// Takes the outcome of a check, and returns what the dry run continues with.
  static result<void> filter(result<void> allowed);

private:
  static inline const permission_warnings* current_ = nullptr;
  std::function<void(const error&)> warn_;
};

/// A missing ACL is permission_denied, and any other error means that the permission is unknown.
result<void> check_permissions(admin_client& admin, const std::vector<needed_permission>& needed);
/// Whether the user may not describe the topic. A listing then lacks it even if it exists.
bool is_hidden_topic(admin_client& admin, const std::string& topic);
/// Also fails while the controller quorum has no leader.
result<void> check_may_alter_cluster(admin_client& admin);
/// Checks `operation` on the group, and Read on the topics of its offsets.
result<void> check_may_change_offsets(admin_client& admin, acl_operation operation, const std::string& group,
                                      const std::vector<std::string>& topics);

enum class actor_change : std::uint8_t { skip, reset, cancel, rescale, rename };

result<void> check_may_change_actor(admin_client& admin, actor_change change, const std::string& name,
                                    const std::string& new_name = {});
/// For sending dead letters back. `group` keeps the position in them.
result<void> check_may_replay(admin_client& admin, const std::string& name, const std::string& group,
                              const replay_report& letters);

} // namespace troupe::operations
