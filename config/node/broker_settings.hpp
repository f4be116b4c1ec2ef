// A node's configuration under the names that Kafka has for a broker's options.
#pragma once

#include "runtime/metadata/configs/broker_config.hpp"
#include <troupe/node_options.hpp>

namespace troupe {

namespace config {

/// listeners, advertised.listeners and listener.security.protocol.map, as Kafka writes them.
metadata::config_overrides listener_configs(const node_options& options);

} // namespace config

/// What differs from its default counts as set; so does what has no default, such as the node's id.
metadata::broker_settings broker_settings_of(const config::node_options& options);

} // namespace troupe
