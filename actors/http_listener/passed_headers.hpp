// The headers of a request that become headers of its records as they are. Pure.
#pragma once

#include "actors/http/message.hpp"
#include <troupe/error.hpp>

namespace troupe::http_listener {

/// Why the parameter `headers` must not have this value; empty if it may.
std::string header_list_problem(std::string_view names);

/// A valid trace context, and the headers that ?headers= names, spelled as they are there.
http::header_fields passed_headers(const http::http_request& request);

/// As passed_headers(), and also `http.method`, and `http.query.NAME` for each parameter but `headers`.
/// Error: invalid_argument.
result<http::header_fields> webhook_headers(const http::http_request& request);

} // namespace troupe::http_listener
