// The last step of both `troupe link promote` and `troupe link failover`.
#pragma once

#include "cli/link/link_watch.hpp"

namespace troupe::command {

/// Asks the controller to promote or fail over `topics`, or the whole link if the command has no --topics.
result<void> request_closing(admin_client& admin, const link_arguments& arguments, metadata::link_action action,
                             const std::vector<std::string>& topics, bool validate_only);

/// Sends the action for `topics`, or for the whole link without --topics, and waits until they are writable.
result<void> close_mirrors(admin_client& admin, const link_arguments& arguments, metadata::link_action action,
                           const std::vector<std::string>& topics, link_watch& watch);

} // namespace troupe::command
