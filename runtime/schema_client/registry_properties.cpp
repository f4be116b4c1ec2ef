// Translates the registry keys of Confluent's clients into the Kafka keys that runtime/security reads.
#include "runtime/schema_client/transport.hpp"
#include "runtime/security/properties.hpp"
#include "runtime/security/text.hpp"

namespace troupe::schema_client {

namespace {

using security::property_map;

constexpr std::string_view registry_prefix = "schema.registry.";

/// Confluent's clients take the login keys with and without the prefix.
const security::property* find_setting(const property_map& all, const std::string& key) {
  for (const auto& name : {std::string{registry_prefix} + key, key})
    if (auto found = all.find(name); found != all.end() && !found->second.value.empty())
      return &found->second;
  return nullptr;
}

property_map tls_properties(const property_map& all) {
  property_map renamed;
  for (const auto& [key, given] : all)
    if (key.starts_with(std::string{registry_prefix} + "ssl.")) {
      auto& copy = renamed[key.substr(registry_prefix.size())] = given;
      copy.written_key = key;
    }
  return renamed;
}

property_map token_properties(const property_map& all) {
  constexpr std::pair<const char*, const char*> names[] = {{"issuer.endpoint.url", "token.endpoint.url"},
                                                           {"client.id", "client.id"},
                                                           {"client.secret", "client.secret"},
                                                           {"scope", "scope"}};
  property_map renamed;
  for (const auto& [from, to] : names)
    if (const auto* given = find_setting(all, std::string{"bearer.auth."} + from)) {
      auto& copy = renamed[std::string{"sasl.oauthbearer."} + to] = *given;
      copy.written_key = std::string{"bearer.auth."} + from;
    }
  return renamed;
}

void copy_login(const security::client_security& from, security::client_security& to) {
  to.mechanism = from.mechanism;
  to.username = from.username;
  to.password = from.password;
  to.token = from.token;
}

/// Nothing if the file has no login for the registry.
result<std::optional<security::client_security>> read_login(const std::string& path, const property_map& all) {
  security::client_security login{.mechanism = security::sasl_mechanism::oauthbearer};
  if (const auto* token = find_setting(all, "bearer.auth.token")) {
    login.token = [text = token->value] { return result<std::string>{text}; };
    return login;
  }
  if (auto renamed = token_properties(all); renamed.contains("sasl.oauthbearer.token.endpoint.url")) {
    renamed["security.protocol"].value = "SASL_PLAINTEXT";
    renamed["sasl.mechanism"].value = "OAUTHBEARER";
    return security::to_client_properties(path, renamed).transform([](const security::client_properties& read) {
      return std::optional{read.security};
    });
  }
  const auto* user = find_setting(all, "basic.auth.user.info");
  if (!user)
    return std::nullopt;
  auto colon = user->value.find(':');
  if (colon == 0 || colon == std::string::npos)
    return fail(errc::invalid_config,
                path + ":" + std::to_string(user->line) + ": basic.auth.user.info: expected USER:PASSWORD");
  return security::client_security{.mechanism = security::sasl_mechanism::plain,
                                   .username = user->value.substr(0, colon),
                                   .password = user->value.substr(colon + 1)};
}

} // namespace

result<http_settings> read_registry_properties(const std::string& path) {
  auto all = security::read_properties(path);
  if (!all)
    return fail(std::move(all));
  auto kafka = security::to_client_properties(path, *all);
  if (!kafka)
    return fail(std::move(kafka));
  http_settings settings{.urls = (*all)["schema.registry.url"].value, .security = {.ca_pem = kafka->security.ca_pem}};
  if (auto tls = tls_properties(*all); !tls.empty()) {
    tls["security.protocol"].value = "SSL";
    auto own = security::to_client_properties(path, tls);
    if (!own)
      return fail(std::move(own));
    settings.security = own->security;
  }
  auto login = read_login(path, *all);
  if (!login)
    return fail(std::move(login));
  const auto* source = find_setting(*all, "basic.auth.credentials.source");
  settings.has_kafka_login = source && security::is_same_name(source->value, "SASL_INHERIT");
  if (settings.has_kafka_login)
    *login = kafka->security;
  if (*login)
    copy_login(**login, settings.security);
  settings.allows_cleartext_login = login->has_value();
  return settings;
}

} // namespace troupe::schema_client
