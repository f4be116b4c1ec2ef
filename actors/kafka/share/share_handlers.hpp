// The handlers of the share group APIs (KIP-932).
#pragma once

#include "actors/kafka/access/guard.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/features.hpp"

namespace troupe::kafka {

std::remove_pointer_t<handler> handle_share_group_heartbeat, handle_share_group_describe, handle_share_fetch,
    handle_share_acknowledge, handle_describe_share_group_offsets, handle_alter_share_group_offsets,
    handle_delete_share_group_offsets;

/// Puts the error into a response or one of its items.
void set_failure(auto& outcome, const error& why) {
  if (why.code != errc::none)
    set_error(outcome, wire::number(wire::to_error_code(why.code)), why.message());
}

/// Puts the error into `outcome` if the cluster has not enabled share groups.
bool require_share_groups(const operation_context& context, auto& outcome) {
  if (metadata::level_of(context.view.image->features(), std::string{metadata::share_version_feature}) > 0)
    return true;
  set_error(outcome, wire::number(wire::error_code::unsupported_version),
            "share groups require share.version 1: " + std::string{metadata::finalize_upgrade_hint});
  return false;
}

} // namespace troupe::kafka
