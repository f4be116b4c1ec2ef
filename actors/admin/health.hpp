// Whether the node lives, and whether clients can be sent to it.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/admin/http.hpp"

#include <optional>

namespace troupe::admin {

/// What /health/ready reports: the node runs, and its view of the cluster is current.
bool is_node_ready(const admin_environment& environment);

/// /health, /health/live and /health/ready; nothing for any other path. 503 if what is asked for is not so.
std::optional<http_response> health_page(const admin_environment& environment, const http_request& request,
                                         bool with_actors = true);

/// The same without paths and the details of failures, for a client that may not describe the cluster.
std::optional<http_response> public_health_page(const admin_environment& environment, const http_request& request);

} // namespace troupe::admin
