// The names, security protocols and TLS files of a node's listeners.
#pragma once

#include <troupe/node_options.hpp>

#include <map>
#include <optional>

namespace troupe::config {

/// Fills what the listener leaves empty, except for its name, from the node's options.
listener_options with_node_defaults(listener_options listener, const node_options& node);

/// The node's listeners with their defaults and names. The functions below take these.
std::vector<listener_options> effective_listeners(const node_options& node);

bool has_tls(const listener_options& listener);
bool has_sasl(const listener_options& listener);
/// By SASL or by a required client certificate.
bool authenticates_clients(const listener_options& listener);

/// Whether an option for a TLS file holds the file's content instead of its path.
inline bool is_inline_pem(std::string_view value) { return value.find("-----BEGIN") != value.npos; }

/// What is wrong with a listener's name or security settings; empty if nothing.
std::string security_problem(const listener_options& listener);

/// "IP:COUNT,IP:COUNT", by canonical IP address. Nothing if it is malformed.
std::optional<std::map<std::string, std::size_t>> parse_connection_overrides(std::string_view text);

} // namespace troupe::config
