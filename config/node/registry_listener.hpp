// The options `schema_registry_listener` and `schema_registry_url`.
#pragma once

#include "config/node/admin_listener.hpp"

namespace troupe::config {

/// Where the built-in registry listens. Nothing if it is off, or if check_registry_options() refuses the option.
std::optional<admin_address> registry_address(const node_options& node);

mistakes check_registry_options(const node_options& node, const place& listener, const place& url);

/// The URL of the built-in registry, or else those of the external one without their credentials, or empty.
std::string advertised_registry_url(const node_options& node);

} // namespace troupe::config
