#include "cli/schema/registry_access.hpp"

#include "cli/common/arguments.hpp"
#include "cli/profile/profiles.hpp"
#include "config/text/variables.hpp"
#include "runtime/wire/find_schema_registry.hpp"

#include <filesystem>

namespace troupe::command {

namespace {

using schema_client::endpoint;
using schema_client::http_settings;

constexpr std::int64_t other_broker_timeout_ms = 2'000;

std::string urls_or_variable(const std::string& urls) {
  return urls.empty() ? config::environment_variable("TROUPE_SCHEMA_REGISTRY").value_or("") : urls;
}

/// The login in a properties file belongs to the URL in that file, if it has one.
result<http_settings> settings_of(const registry_source& source) {
  http_settings settings;
  std::error_code ignored;
  // The session has consumed a pipe already.
  if (!source.properties_file.empty() && !std::filesystem::is_fifo(source.properties_file, ignored)) {
    auto read = schema_client::read_registry_properties(source.properties_file);
    if (!read)
      return read;
    settings = std::move(*read);
  }
  if (!source.urls.empty() && !settings.urls.empty() && settings.urls != source.urls)
    settings = {.urls = {}, .security = {.ca_pem = settings.security.ca_pem}};
  if (!source.urls.empty())
    settings.urls = source.urls;
  return settings;
}

/// A mistyped URL fails at once: retries begin only after some server has responded.
result<opened_registry> open_external(const http_settings& settings, std::int64_t timeout_ms) {
  if (settings.has_kafka_login)
    return fail(errc::invalid_argument,
                "SASL_INHERIT would send the cluster's login to a registry that the brokers do "
                "not name as their own: set basic.auth.user.info instead, or leave out the URL");
  auto endpoints = schema_client::http_endpoints(settings);
  if (!endpoints)
    return fail(std::move(endpoints));
  auto failures_left = std::make_shared<std::size_t>(endpoints->size());
  for (auto& server : *endpoints)
    server.exchange = [failures_left, exchange = server.exchange](const schema_client::request& call) {
      auto got = exchange(call);
      if (got)
        *failures_left = SIZE_MAX;
      else if (got.error() == errc::io_error && --*failures_left == 0)
        got.error().code = errc::invalid_config;
      return got;
    };
  return opened_registry{schema_client::registry_client{std::move(*endpoints), {.deadline_ms = timeout_ms}}};
}

/// What the properties set for the registry takes precedence.
security::client_security with_cluster_credentials(security::client_security own,
                                                   const security::client_security& cluster) {
  auto merged = own.username.empty() && !own.token ? cluster : own;
  merged.ca_pem = own.ca_pem.empty() ? cluster.ca_pem : own.ca_pem;
  const auto& identity = own.certificate_pem.empty() ? cluster : own;
  merged.certificate_pem = identity.certificate_pem;
  merged.key_pem = identity.key_pem;
  return merged;
}

/// Asks the broker for its URL only when the servers before it have failed.
endpoint registry_of_broker(admin_client& admin, std::int32_t broker, http_settings settings) {
  auto exchange = [&admin, broker, settings = std::move(settings)](
                      const schema_client::request& call) -> result<schema_client::response> {
    admin_client impatient{admin.access(), {.timeout_ms = std::min(call.timeout_ms, other_broker_timeout_ms)}};
    auto found =
        impatient.call_broker<wire::find_schema_registry_response>(broker, wire::find_schema_registry_request{});
    if (!found || !found->is_built_in)
      return fail(errc::io_error,
                  found ? "it has no schema_registry_listener" : operations::sentence_of(found.error()));
    auto own = settings;
    own.urls = found->urls;
    return schema_client::http_endpoints(own).and_then([&](const auto& all) { return all.front().exchange(call); });
  };
  return {"broker " + std::to_string(broker), std::move(exchange)};
}

/// The node would retry for longer than a command waits, and the cause of a failure would be lost.
endpoint with_short_retries(const endpoint& server) {
  return {server.name, [exchange = server.exchange](schema_client::request call) {
            call.target += call.target.find('?') == std::string::npos ? '?' : '&';
            call.target += "retry_ms=" + std::to_string(call.timeout_ms / 2);
            auto got = exchange(call);
            if (!got && got.error() == errc::timed_out)
              got.error().detail += " (`troupe status` shows whether the controller quorum has a leader)";
            return got;
          }};
}

result<opened_registry> open_built_in(const http_settings& settings, admin_client& admin) {
  auto endpoints = schema_client::http_endpoints(settings);
  if (!endpoints)
    return fail(std::move(endpoints));
  if (auto brokers = admin.live_brokers(); brokers && brokers->size() > 1)
    for (auto broker : *brokers)
      endpoints->push_back(registry_of_broker(admin, broker, settings));
  std::ranges::transform(*endpoints, endpoints->begin(), with_short_retries);
  return opened_registry{
      schema_client::registry_client{std::move(*endpoints), {.deadline_ms = admin.options().timeout_ms}}, true};
}

} // namespace

CLI::Option* add_registry_option(CLI::App& app, std::string& urls) {
  auto problem = [](const std::string& text) {
    auto endpoints = schema_client::http_endpoints({.urls = text});
    return endpoints ? std::string{} : endpoints.error().detail;
  };
  return app
      .add_option("--registry,--schema-registry", urls,
                  "An external schema registry, or several comma-separated; by default the one that the brokers name")
      ->check(problem)
      ->type_name("URL")
      ->group("Connection");
}

registry_source registry_source_of(const session& connected, const std::string& urls) {
  return {urls_or_variable(urls), connected.properties_file(), connected.credentials()};
}

result<opened_registry> open_registry(const registry_source& source, admin_client& admin) {
  auto settings = settings_of(source);
  if (!settings)
    return fail(std::move(settings));
  if (!settings->urls.empty())
    return open_external(*settings, admin.options().timeout_ms);
  auto found = admin.call_any<wire::find_schema_registry_response>(wire::find_schema_registry_request{});
  if (!found && found.error() != errc::unsupported_version)
    return fail(std::move(found));
  if (!found || found->urls.empty())
    return fail(errc::not_found, "the brokers name no schema registry: set the node option schema_registry_listener, "
                                 "or give the URL of an external one with --registry");
  settings->urls = found->urls;
  if (!found->is_built_in)
    return open_external(*settings, admin.options().timeout_ms);
  settings->security = with_cluster_credentials(std::move(settings->security), source.cluster_credentials);
  // PLAIN and tokens over SASL_PLAINTEXT are sent in the clear already. SCRAM's password is not.
  const auto& login = source.cluster_credentials;
  settings->allows_cleartext_login |= login.protocol == security::security_protocol::sasl_plaintext
                                      && (login.mechanism == security::sasl_mechanism::plain || login.token);
  return open_built_in(*settings, admin);
}

int with_registry(const streams& to, const connection_arguments& connection, const std::string& urls,
                  const std::function<int(const schema_client::registry_client&)>& body) {
  auto run = [&](const result<opened_registry>& opened) {
    return opened ? body(opened->client) : report(to, opened.error());
  };
  auto settings = with_current_profile(connection).and_then([&](const connection_arguments& chosen) {
    return settings_of({urls_or_variable(urls), chosen.command_config});
  });
  if (!settings)
    return report_usage(to, settings.error());
  if (!settings->urls.empty())
    return run(open_external(*settings, connection.timeout_ms));
  return with_session(to, connection, [&](session& connected) {
    return run(open_registry(registry_source_of(connected, urls), connected.admin()));
  });
}

} // namespace troupe::command
