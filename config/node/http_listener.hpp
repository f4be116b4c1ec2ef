// The options `http_listener` and `http_allowed_origins`.
#pragma once

#include "config/node/admin_listener.hpp"

namespace troupe::config {

/// Where applications reach the node over HTTP. Nothing if the option is off, or if check_http_listener() refuses it.
std::optional<admin_address> http_address(const node_options& node);

mistakes check_http_listener(const node_options& node, const place& where);

/// The entries of http_allowed_origins, as browsers write them in the Origin header.
checked<std::vector<std::string>> http_origins(const node_options& node, const place& where = {});

struct http_endpoint {
  std::string_view option;
  admin_address address;
};

/// The admin listener, the schema registry and http_listener, as far as they are on and valid.
std::vector<http_endpoint> http_endpoints(const node_options& node);

} // namespace troupe::config
