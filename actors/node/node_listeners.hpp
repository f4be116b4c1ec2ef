// The settings of a node's Kafka and admin listeners, from its options.
#pragma once

#include "actors/kafka/server/kafka_listener.hpp"
#include "config/node/admin_listener.hpp"

namespace troupe {

/// The configured host, or "::" for a wildcard that takes IPv6 as well.
std::string host_to_bind(const net::address& configured, const config::node_options& options);

/// `listener` is one of config::effective_listeners().
kafka::listener_settings listener_settings_of(const config::listener_options& listener,
                                              const config::node_options& options);

/// Nothing for plain HTTP.
std::optional<net::tls_settings> admin_tls_of(const config::admin_address& where, const config::node_options& options);

kafka::thread_counts client_threads_of(const config::node_options& options);

/// Finds wrong security settings and unreadable certificates before a long recovery.
result<void> check_listener_security(const config::node_options& options);

} // namespace troupe
