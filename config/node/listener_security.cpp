#include "config/node/listener_security.hpp"

#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/net/address.hpp"

namespace troupe::config {

namespace {

void inherit(std::string& value, const std::string& fallback) {
  if (value.empty())
    value = fallback;
}

std::string tls_problem(const listener_options& listener) {
  if (listener.ssl_certificate_file.empty())
    return "TLS needs ssl_certificate_file and ssl_key_file, which `troupe cert` creates";
  if (listener.ssl_client_auth == "NONE")
    return {};
  if (listener.ssl_client_auth != "REQUESTED" && listener.ssl_client_auth != "REQUIRED")
    return "'ssl_client_auth' must be none, requested or required";
  return listener.ssl_ca_file.empty() ? "client certificates need ssl_ca_file" : "";
}

} // namespace

listener_options with_node_defaults(listener_options listener, const node_options& node) {
  inherit(listener.protocol, node.security_protocol);
  inherit(listener.ssl_client_auth, node.ssl_client_auth);
  inherit(listener.ssl_ca_file, node.ssl_ca_file);
  inherit(listener.ssl_ca_file, node.tls_ca_file);
  inherit(listener.ssl_keystore_password, node.ssl_keystore_password);
  inherit(listener.ssl_key_password, node.ssl_key_password);
  inherit(listener.ssl_truststore_password, node.ssl_truststore_password);
  if (listener.ssl_certificate_file.empty()) {
    auto of_peers = node.ssl_certificate_file.empty();
    listener.ssl_certificate_file = of_peers ? node.tls_certificate_file : node.ssl_certificate_file;
    inherit(listener.ssl_key_file, of_peers ? node.tls_key_file : node.ssl_key_file);
  }
  for (auto* word : {&listener.name, &listener.protocol, &listener.ssl_client_auth})
    *word = strings::upper(*word);
  return listener;
}

std::vector<listener_options> effective_listeners(const node_options& node) {
  std::vector<listener_options> all;
  std::map<std::string, std::size_t> unnamed;
  for (const auto& given : node.listeners) {
    auto& listener = all.emplace_back(with_node_defaults(given, node));
    if (!listener.name.empty())
      continue;
    auto before = unnamed[listener.protocol]++;
    listener.name = listener.protocol + (before == 0 ? "" : std::to_string(before));
  }
  return all;
}

bool has_tls(const listener_options& listener) { return listener.protocol == "SSL" || listener.protocol == "SASL_SSL"; }

bool has_sasl(const listener_options& listener) {
  return listener.protocol == "SASL_PLAINTEXT" || listener.protocol == "SASL_SSL";
}

bool authenticates_clients(const listener_options& listener) {
  return has_sasl(listener) || (has_tls(listener) && listener.ssl_client_auth == "REQUIRED");
}

std::string security_problem(const listener_options& listener) {
  if (!has_tls(listener) && !has_sasl(listener) && !listener.protocol.empty() && listener.protocol != "PLAINTEXT")
    return "the security protocol is " + quoted_value(listener.protocol)
           + "; it must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL";
  if (listener.name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != std::string::npos)
    return "its name may contain only letters, digits, '_' and '-'";
  if (listener.name == "PEER")
    return "the name PEER is reserved for the peer listener";
  return has_tls(listener) ? tls_problem(listener) : std::string{};
}

std::optional<std::map<std::string, std::size_t>> parse_connection_overrides(std::string_view text) {
  std::map<std::string, std::size_t> overrides;
  for (auto entry : split_trimmed(text, ',')) {
    if (entry.empty())
      continue;
    auto colon = entry.rfind(':');
    auto host = trim(entry.substr(0, colon));
    if (host.starts_with('[') && host.ends_with(']'))
      host = host.substr(1, host.size() - 2);
    auto ip = net::canonical_ip(std::string{host});
    auto count = parse_integer(trim(entry.substr(colon + 1)));
    if (!ip || !count || *count < 0)
      return std::nullopt;
    overrides[*ip] = static_cast<std::size_t>(*count);
  }
  return overrides;
}

} // namespace troupe::config
