// A confirmation does exactly what its preview showed, or is refused.
//
// The response of a dry run has `plan`: arguments that the confirmation adds to its request. A handler puts there what
// it has resolved, such as the offsets of "latest". The argument `digest` stands for the rest of the preview. A request
// with it is first run as a dry run, and is refused if that has another digest.
#pragma once

#include "actors/admin/console/api.hpp"

namespace troupe::admin {

/// Calls the route's handler by that rule.
result<json> handle_confirmed(api_call& call);

/// The default is that of the whole preview. A handler sets its own to leave out figures that are only illustrations.
std::string digest_of(const json& effect);
/// For a route that checks its own plan. Passes if the request has no digest.
result<void> check_digest(const api_call& call, const std::string& current);
bool is_changed_plan(const error& why);

/// As the parameter kind `offsets` takes them.
json offsets_json(const offset_map& offsets);

} // namespace troupe::admin
