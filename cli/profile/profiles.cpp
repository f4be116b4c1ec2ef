#include "cli/profile/profiles.hpp"

#include "cli/cert/key_files.hpp"
#include "cli/common/new_names.hpp"
#include "config/text/variables.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/text.hpp"

#include <filesystem>
#include <re2/re2.h>

namespace troupe::command {

namespace {

const std::vector<std::string_view>& profile_keys() {
  static const auto keys = strings::split(
      "bootstrap.servers metadata.broker.list client.id security.protocol sasl.mechanism sasl.mechanisms "
      "sasl.username sasl.password sasl.jaas.config sasl.login.callback.handler.class sasl.oauthbearer.method "
      "sasl.oauthbearer.token.endpoint.url sasl.oauthbearer.scope sasl.oauthbearer.client.id "
      "sasl.oauthbearer.client.secret sasl.oauthbearer.client.credentials.client.id "
      "sasl.oauthbearer.grant.type sasl.oauthbearer.jwt.retriever.class "
      "sasl.oauthbearer.client.credentials.client.secret https.ca.location https.ca.pem ssl.ca.location ssl.ca.pem "
      "ssl.truststore.location ssl.truststore.certificates ssl.truststore.password ssl.truststore.type "
      "ssl.keystore.location ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.password ssl.keystore.type "
      "ssl.certificate.location ssl.certificate.pem ssl.key.location ssl.key.pem ssl.key.password "
      "ssl.endpoint.identification.algorithm enable.ssl.certificate.verification schema.registry.url "
      "basic.auth.user.info basic.auth.credentials.source bearer.auth.token bearer.auth.credentials.source "
      "bearer.auth.issuer.endpoint.url bearer.auth.client.id bearer.auth.client.secret bearer.auth.scope",
      ' ');
  return keys;
}

result<std::filesystem::path> profile_directory() {
  if (auto base = config::environment_variable("XDG_CONFIG_HOME").value_or(""); base.starts_with('/'))
    return std::filesystem::path{base} / "troupe/profiles";
  if (auto home = config::environment_variable("HOME").value_or(""); !home.empty())
    return std::filesystem::path{home} / ".config/troupe/profiles";
  return fail(errc::not_found, "there is no directory for profiles: set HOME or XDG_CONFIG_HOME");
}

result<void> write_in_profile_directory(const std::filesystem::path& path, const std::string& text) {
  std::error_code failure;
  if (std::filesystem::create_directories(path.parent_path(), failure))
    std::filesystem::permissions(path.parent_path(), std::filesystem::perms::owner_all, failure);
  if (failure)
    return fail(errc::io_error, "cannot create " + path.parent_path().string() + ": " + failure.message());
  return replace_secret_file(path, text);
}

/// Returns the servers.
result<std::vector<std::string>> check_profile(const std::string& path, const security::property_map& properties) {
  auto refuse = [&](const security::property& at, const std::string& why) {
    return fail(errc::invalid_config, path + ':' + std::to_string(at.line) + ": " + why);
  };
  for (const auto& [key, given] : properties)
    if (!is_profile_key(key)) // a line without a value may be a stray password
      return refuse(given, given.value.empty() ? "expected NAME=VALUE"
                                               : "unknown setting '" + key + "'" + did_you_mean(key, profile_keys()));
  auto read = security::to_client_properties(path, properties);
  if (!read)
    return fail(std::move(read));
  for (const auto& [key, given] : properties) {
    if (key.starts_with("sasl.") && !uses_sasl(read->security.protocol))
      return refuse(given, key + " needs security.protocol=SASL_SSL or SASL_PLAINTEXT");
    if (key.starts_with("ssl.") && !uses_tls(read->security.protocol))
      return refuse(given, key + " needs security.protocol=SSL or SASL_SSL");
  }
  auto servers = parse_servers(read->bootstrap_servers);
  if (!servers || servers->empty())
    return fail(errc::invalid_config, path + ": bootstrap.servers: " + (servers ? "not set" : servers.error().detail));
  return servers;
}

result<void> check_profile_is_private(const std::string& path, const security::property_map& properties) {
  using std::filesystem::perms;
  std::error_code ignored;
  if ((std::filesystem::status(path, ignored).permissions() & (perms::group_read | perms::others_read)) != perms::none)
    for (const auto& [key, given] : properties)
      if (shown_profile_value(key, given.value) != given.value)
        return fail(errc::invalid_config,
                    "other users can read the profile's " + key + ": run `chmod 600 " + path + '`');
  return {};
}

} // namespace

result<std::string> profile_path(const std::string& name) {
  if (!RE2::FullMatch(name, R"(\w[\w.-]{0,99})") || name == no_profile)
    return fail(errc::invalid_argument,
                "'" + name + "' is not a valid profile name: use letters, digits, '.', '-' and '_', and not 'none'");
  return profile_directory().transform(
      [&](const auto& directory) { return (directory / (name + ".properties")).string(); });
}

result<std::string> existing_profile_path(const std::string& name) {
  auto path = profile_path(name);
  if (std::error_code unreadable; !path || std::filesystem::exists(*path, unreadable) || unreadable)
    return path;
  auto names = profile_names();
  auto hint = did_you_mean(name, {names.begin(), names.end()});
  return fail(errc::not_found,
              "there is no profile '" + name + "'" + (hint.empty() ? "; see `troupe profile list`" : hint));
}

std::vector<std::string> profile_names() {
  std::vector<std::string> names;
  std::error_code missing;
  for (const auto& entry : std::filesystem::directory_iterator{profile_directory().value_or(""), missing})
    if (entry.path().extension() == ".properties" && profile_path(entry.path().stem()))
      names.push_back(entry.path().stem());
  std::ranges::sort(names);
  return names;
}

result<std::string> saved_profile_name() {
  auto directory = profile_directory();
  if (std::error_code ignored; !directory || !std::filesystem::exists(*directory / "current", ignored))
    return std::string{no_profile};
  return security::read_small_file(*directory / "current").transform([](const std::string& text) {
    return std::string{strings::trim(text).empty() ? no_profile : strings::trim(text)};
  });
}

result<void> save_profile_name(const std::string& name) {
  return profile_directory().and_then(
      [&](const auto& directory) { return write_in_profile_directory(directory / "current", name + '\n'); });
}

result<std::string> current_profile_name() {
  auto name = config::environment_variable("TROUPE_PROFILE").value_or("");
  return name.empty() ? saved_profile_name() : name;
}

bool is_profile_key(std::string_view key) {
  constexpr std::string_view registry = "schema.registry.";
  if (RE2::PartialMatch(std::string{key}, R"(^schema\.registry\.(ssl|basic|bearer)\.)"))
    key.remove_prefix(registry.size());
  return std::ranges::count(profile_keys(), key) > 0 || key.starts_with("sasl.oauthbearer.assertion.");
}

std::string shown_profile_value(const std::string& key, const std::string& value) {
  auto is_secret =
      RE2::PartialMatch(key, R"((password|passphrase|secret|jaas\.config|\.key|key\.pem|user\.info|token)$)")
      || value.find("PRIVATE KEY") != value.npos;
  return is_secret && !value.empty() ? "(hidden)" : without_credentials(value);
}

result<void> write_profile(const std::string& path, const std::string& text) {
  auto without_line = [&](error why) { // the text is in no file yet
    RE2::Replace(&why.detail, RE2::QuoteMeta(path) + R"((:\d+)?: )", "");
    return why;
  };
  return check_profile(path, security::parse_properties(text)).transform_error(without_line).and_then([&](const auto&) {
    return write_in_profile_directory(path, text);
  });
}

result<connection_arguments> with_profile(connection_arguments connection, const std::string& name) {
  connection.is_profile_chosen = true;
  if (name == no_profile)
    return connection;
  auto path = existing_profile_path(name);
  auto properties = path.and_then(security::read_properties);
  auto servers = properties.and_then([&](const auto& read) { return check_profile(*path, read); });
  return servers.and_then([&](const auto&) { return check_profile_is_private(*path, *properties); }).transform([&] {
    connection.servers = *servers;
    connection.command_config = *path;
    return connection;
  });
}

result<connection_arguments> with_current_profile(connection_arguments connection) {
  if (connection.is_profile_chosen || !connection.servers.empty() || !connection.command_config.empty())
    return connection;
  return current_profile_name().and_then([&](const std::string& name) { return with_profile(connection, name); });
}

} // namespace troupe::command
