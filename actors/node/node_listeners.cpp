#include "actors/node/node_listeners.hpp"

#include "config/node/http_listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/registry_listener.hpp"
#include "config/text/text.hpp"
#include "runtime/net/socket.hpp"

namespace troupe {

namespace {

std::optional<net::tls_settings> tls_settings_of(const config::listener_options& listener) {
  using enum net::peer_verification;
  if (!config::has_tls(listener))
    return std::nullopt;
  net::tls_settings tls{listener.ssl_certificate_file, listener.ssl_key_file, listener.ssl_ca_file};
  tls.verify = listener.ssl_client_auth == "NONE"        ? none
               : listener.ssl_client_auth == "REQUESTED" ? requested
                                                         : required;
  tls.owner = listener.name.empty() ? "the admin listener" : "listener " + listener.name;
  tls.passwords = {listener.ssl_keystore_password, listener.ssl_key_password};
  tls.ca_password = listener.ssl_truststore_password;
  tls.hosts = {listener.advertised_host.empty() ? listener.host : listener.advertised_host};
  return tls;
}

} // namespace

std::string host_to_bind(const net::address& configured, const config::node_options& options) {
  auto shares_port = [&](const auto& other) { return other.port == configured.port && other.host != configured.host; };
  auto widens = options.wildcards_accept_ipv6 && configured.host == "0.0.0.0"
                && std::ranges::none_of(options.listeners, shares_port) && net::has_ipv6();
  return widens ? "::" : configured.host;
}

kafka::listener_settings listener_settings_of(const config::listener_options& listener,
                                              const config::node_options& options) {
  kafka::listener_settings settings{host_to_bind({listener.host, listener.port}, options), listener.port,
                                    static_cast<std::size_t>(options.connections_max)};
  settings.tls = tls_settings_of(listener);
  if (config::has_sasl(listener))
    settings.sasl = {options.connections_max_reauth_ms, options.connection_failed_authentication_delay_ms,
                     static_cast<std::size_t>(options.sasl_server_max_receive_size),
                     listener.insecure && options.names_sasl_mechanisms};
  settings.login_timeout_ms = options.connection_authentication_timeout_ms;
  return settings;
}

std::optional<net::tls_settings> admin_tls_of(const config::admin_address& where, const config::node_options& options) {
  auto tls = tls_settings_of(config::admin_security(where, options));
  if (tls && tls->verify == net::peer_verification::required)
    tls->verify = net::peer_verification::requested; // health probes have no certificate
  if (tls) {
    tls->hosts = {where.host};
    for (auto host : config::split_trimmed(options.admin_allowed_hosts, ','))
      tls->hosts.emplace_back(host);
  }
  return tls;
}

kafka::thread_counts client_threads_of(const config::node_options& options) {
  auto counts = kafka::thread_counts_for(static_cast<std::size_t>(options.num_network_threads));
  if (std::ranges::all_of(config::effective_listeners(options), [](auto& one) { return one.protocol == "PLAINTEXT"; }))
    counts.login = 0;
  return counts;
}

result<void> check_listener_security(const config::node_options& options) {
  auto listeners = config::effective_listeners(options);
  if (auto admin = config::parse_admin_listener(options.admin_listener, {}); admin && *admin)
    listeners.push_back(config::admin_security(**admin, options));
  if (auto registry = config::registry_address(options))
    listeners.emplace_back(config::admin_security(*registry, options)).name = "SCHEMA_REGISTRY";
  if (auto wrong = config::check_http_listener(options, {}); !wrong.empty())
    return fail(errc::invalid_config, wrong.front().what + ": " + wrong.front().hint);
  if (auto http = config::http_address(options))
    listeners.emplace_back(config::admin_security(*http, options)).name = "HTTP";
  for (const auto& listener : listeners) {
    if (auto problem = config::security_problem(listener); !problem.empty())
      return fail(errc::invalid_config,
                  (listener.name.empty() ? "admin_listener" : "listener " + listener.name) + ": " + problem);
    if (auto tls = tls_settings_of(listener))
      if (auto loaded = net::tls_context::load(*tls); !loaded)
        return fail(std::move(loaded));
  }
  if (!config::parse_connection_overrides(options.max_connections_per_ip_overrides))
    return fail(errc::invalid_config, "max_connections_per_ip_overrides: write IP:COUNT,IP:COUNT");
  return {};
}

} // namespace troupe
