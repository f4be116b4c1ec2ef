// Who may see which page. Health pages are open and do not pass through here.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/admin/http.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::admin {

/// The response that refuses the request, or nothing if it may be served. Checking a password takes milliseconds.
std::optional<http_response> check_access(const admin_environment& environment, const metadata::metadata_image& image,
                                          const http_request& request);

/// Writes to the audit log and, rate-limited, to the node's log.
void report_failed_login(const admin_environment& environment, const std::string& host, const std::string& user,
                         std::string_view method, const std::string& cause);

/// The name in "/v1/topics/NAME/records"; empty for another path.
std::string topic_of_records(const std::string& path);

} // namespace troupe::admin
