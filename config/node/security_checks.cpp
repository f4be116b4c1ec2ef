#include "config/node/security_checks.hpp"

#include "config/node/listener_security.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/principal_mapper.hpp"

namespace troupe::config {

namespace {

void check_sasl_options(const node_options& options, std::vector<option_problem>& found) {
  const auto& url = options.sasl_oauthbearer_jwks_endpoint_url;
  for (auto name : metadata::split_list(options.sasl_enabled_mechanisms)) {
    auto mechanism = security::parse_mechanism(name);
    if (!mechanism)
      found.push_back(
          {"sasl_enabled_mechanisms",
           "'" + std::string{name} + "' is not supported: use SCRAM-SHA-256, SCRAM-SHA-512, PLAIN or OAUTHBEARER"});
    else if (mechanism == security::sasl_mechanism::oauthbearer && url.empty())
      found.push_back({"sasl_enabled_mechanisms", "OAUTHBEARER requires sasl_oauthbearer_jwks_endpoint_url"});
  }
  if (url.empty())
    return;
  if (!security::path_of_url(url) && !security::is_private_url(url))
    found.push_back({"sasl_oauthbearer_jwks_endpoint_url",
                     "use a path, a file: URL or an https: URL; http: is allowed for loopback only"});
  if (options.sasl_oauthbearer_expected_issuer.empty())
    found.push_back({"sasl_oauthbearer_jwks_endpoint_url", "it requires sasl_oauthbearer_expected_issuer"});
}

void check_development_options(const node_options& options, std::vector<option_problem>& found) {
  const auto is_secured = options.authorizer_enable || !options.bootstrap_user.empty()
                          || !options.bootstrap_users.empty()
                          || std::ranges::any_of(effective_listeners(options), authenticates_clients);
  if (is_secured && options.allow_insecure_peers)
    found.push_back(
        {"allow_insecure_peers",
         "it would bypass the logins and ACLs: create certificates with `troupe cert`, and set tls_directory"});
  if (is_secured && options.allow_insecure_console)
    found.push_back(
        {"allow_insecure_console", "it would bypass the logins and ACLs: give admin_listener TLS, and log in"});
}

} // namespace

std::vector<option_problem> check_security_options(const node_options& options) {
  std::vector<option_problem> found;
  check_sasl_options(options, found);
  check_development_options(options, found);
  if (auto users = security::parse_super_users(options.super_users); !users)
    found.push_back({"super_users", users.error().detail});
  if (auto mapper = security::principal_mapper::parse(options.ssl_principal_mapping_rules); !mapper)
    found.push_back({"ssl_principal_mapping_rules", mapper.error().detail});
  if (!options.native_principal.starts_with(security::user_prefix) || options.native_principal == security::user_prefix)
    found.push_back({"native_principal", "it must have the form User:NAME"});
  if (options.bootstrap_user.empty() != options.bootstrap_password_file.empty())
    found.push_back({options.bootstrap_user.empty() ? "bootstrap_password_file" : "bootstrap_user",
                     "set bootstrap_user and bootstrap_password_file together"});
  if (options.bootstrap_user.size() > metadata::security_name_max_bytes)
    found.push_back(
        {"bootstrap_user", "it is longer than " + std::to_string(metadata::security_name_max_bytes) + " bytes"});
  return found;
}

} // namespace troupe::config
