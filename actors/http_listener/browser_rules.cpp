#include "actors/http_listener/browser_rules.hpp"

#include "actors/admin/http.hpp"

#include <algorithm>

namespace troupe::http_listener {

namespace {

bool has_listed_origin(const browser_rules& rules, const http::http_request& request) {
  return request.header_count("origin") == 1 && std::ranges::count(rules.origins, request.header("origin")) > 0;
}

} // namespace

std::optional<http::http_response> browser_rules::screen(const http::http_request& request) const {
  if (hosts && request.header_count("host") > 0 && !admin::is_own_host(request.header("host"), *hosts))
    return admin::refusal(403,
                          "host name '" + std::string{request.header("host")}
                              + "' is not allowed: add it to admin_allowed_hosts, or use an IP address or localhost");
  if (admin::is_cross_origin(request) && !has_listed_origin(*this, request))
    return admin::refusal(403, "a page of another origin may not use this listener: add it to http_allowed_origins; a "
                               "proxy must pass the Host header unchanged");
  return std::nullopt;
}

http::header_fields browser_rules::headers_for(const http::http_request& request) const {
  if (!has_listed_origin(*this, request))
    return {};
  http::header_fields headers{{"Access-Control-Allow-Origin", std::string{request.header("origin")}},
                              {"Access-Control-Allow-Credentials", "true"},
                              {"Access-Control-Expose-Headers", "Retry-After"},
                              {"Vary", "Origin"}};
  if (request.method == "OPTIONS")
    headers.insert(headers.end(),
                   {{"Access-Control-Allow-Methods", "GET, POST"},
                    {"Access-Control-Allow-Headers", std::string{request.header("access-control-request-headers")}},
                    {"Access-Control-Max-Age", "600"}});
  return headers;
}

} // namespace troupe::http_listener
