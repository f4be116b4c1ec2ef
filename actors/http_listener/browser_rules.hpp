// Keeps web pages of other sites from using the listener through a visitor's browser. Pure.
#pragma once

#include "actors/http/message.hpp"

namespace troupe::http_listener {

struct browser_rules {
  std::vector<std::string> origins; ///< whose pages may use the listener, besides its own
  /// As for admin::is_own_host(). Nothing if clients must log in, since DNS rebinding gives a page no credentials.
  std::optional<std::string> hosts;

  /// Refuses a request by its header alone.
  std::optional<http::http_response> screen(const http::http_request& request) const;
  /// The CORS headers of any response to the request, which may be a preflight.
  http::header_fields headers_for(const http::http_request& request) const;
};

} // namespace troupe::http_listener
