#include "actors/node/node_check.hpp"

#include "actors/node/node_listeners.hpp"
#include "actors/node/node_peers.hpp"
#include "actors/peer/tls.hpp"
#include "actors/security/node_security.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/security/http_client.hpp"

#include <fmt/format.h>

namespace troupe {

result<void> check_node_credentials(config::node_options options) {
  if (auto checked = check_listener_security(options); !checked)
    return checked;
  if (has_peers(options) && options.has_tls()) {
    auto loaded = peer::tls_context::load({options.tls_certificate_file, options.tls_key_file, options.tls_ca_file},
                                          node_id{options.node_id});
    if (!loaded)
      return fail(std::move(loaded));
  }
  if (options.is_broker())
    if (auto read = objects::check_credentials_file(config::store_settings_of(options)); !read)
      return read;
  options.audit_log_file.clear();
  if (!security::path_of_url(options.sasl_oauthbearer_jwks_endpoint_url)) { // a node starts without a remote JWKS, too
    options.sasl_oauthbearer_jwks_endpoint_url.clear();
    options.sasl_enabled_mechanisms = config::node_options{}.sasl_enabled_mechanisms;
  }
  const system_clock clock;
  return security::node_security::create(options, clock).transform([](const auto&) {});
}

std::vector<std::string> certificate_warnings(const config::node_options& options) {
  std::vector<std::string> warnings;
  for (const auto& listener : config::effective_listeners(options)) {
    const auto tls = listener_settings_of(listener, options).tls;
    if (!tls || !options.is_broker())
      continue;
    const auto& host = tls->hosts.front();
    if (auto loaded = net::tls_context::load(*tls); loaded && !(*loaded)->certifies(host))
      warnings.push_back(fmt::format(
          "the certificate of listener {} in {} does not name {}, so clients that verify host "
          "names reject it: issue one with `--host {}`",
          listener.name, net::is_pem_text(tls->certificate) ? "the configuration" : tls->certificate, host, host));
  }
  return warnings;
}

} // namespace troupe
