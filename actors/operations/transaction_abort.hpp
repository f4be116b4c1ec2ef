// Aborting the open transaction of a transactional id.
#pragma once

#include "actors/operations/permission_check.hpp"

namespace troupe::operations {

/// Fences its producer, so an id without an open transaction is refused.
inline result<void> abort_transaction(admin_client& admin, const std::string& id, bool is_dry_run) {
  auto found = admin.describe_transaction(id);
  if (!found)
    return fail(std::move(found));
  if (found->state != "Ongoing")
    return fail(errc::invalid_txn_state,
                "transactional id '" + id + "' has no transaction to abort: its state is " + found->state);
  return is_dry_run ? check_permissions(admin, {{acl_operation::write, acl_resource::transactional_id, id}})
                    : admin.fence_producer(id);
}

} // namespace troupe::operations
