// The schema registry behind the console: the built-in one, or the one that the node's options name.
#pragma once

#include "actors/admin/console/api.hpp"
#include "runtime/schema_client/registry_client.hpp"

namespace troupe::admin {

bool has_schema_registry(const admin_environment& environment);

/// The built-in registry's rule. The console applies it to an external registry too, which does not know the user.
bool may_see_subject(const api_call& call, std::string_view subject);

/// The built-in registry sees the console's user. An external one sees only the login from the node's options.
/// Error: not_found if the node has neither.
result<schema_client::registry_client> registry_for(const api_call& call);

} // namespace troupe::admin
