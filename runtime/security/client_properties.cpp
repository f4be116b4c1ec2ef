// Translates the properties of Kafka's Java client and of librdkafka into client_security.
#include "runtime/base/clock.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/json_fields.hpp"
#include "runtime/security/key_store.hpp"
#include "runtime/security/properties.hpp"
#include "runtime/security/text.hpp"
#include <troupe/client_security.hpp>

#include <filesystem>
#include <mutex>

namespace troupe::security {

namespace {

/// Gets tokens with the client credentials grant (RFC 6749, 4.4), and reuses each for half its lifetime.
class token_endpoint {
public:
  explicit token_endpoint(http_request request) : request_(std::move(request)) {}

  result<std::string> current() {
    std::lock_guard lock{mutex_};
    auto now_ms = system_clock{}.monotonic_ns() / ns_per_ms;
    if (!token_.empty() && now_ms < refresh_at_ms_)
      return token_;
    auto response = http_fetch(request_);
    if (!response)
      return fail(response.error() == errc::timed_out ? errc::timed_out : errc::io_error,
                  "cannot reach the token endpoint: " + response.error().detail);
    auto document = parse_json(response->body);
    token_ = text_field(document, "access_token");
    refresh_at_ms_ = now_ms + seconds_field_in_ms(document, "expires_in").value_or(0) / 2;
    auto is_temporary = response->status >= 500 || response->status == 408 || response->status == 429;
    if (token_.empty())
      return fail(is_temporary ? errc::io_error : errc::authentication_failed,
                  "the token endpoint returned no token (HTTP " + std::to_string(response->status) + ")");
    return token_;
  }

private:
  http_request request_;
  std::mutex mutex_;
  std::string token_;
  std::int64_t refresh_at_ms_ = 0;
};

/// Keeps the first error and reads on.
class properties_reader {
public:
  properties_reader(std::string path, property_map properties)
      : path_(std::move(path)), properties_(std::move(properties)) {}

  result<client_properties> read() {
    if (auto protocol = parse_protocol(value("security.protocol", "PLAINTEXT")))
      settings_.protocol = *protocol;
    else
      reject("security.protocol", "expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    if (uses_tls(settings_.protocol))
      read_tls();
    if (uses_sasl(settings_.protocol))
      read_sasl();
    if (!error_.empty())
      return fail(errc::invalid_config, error_);
    if (auto valid = validate(settings_); !valid)
      return fail(errc::invalid_config, path_ + ": " + valid.error().detail);
    return client_properties{value("bootstrap.servers", value("metadata.broker.list")), value("client.id"), settings_};
  }

private:
  std::string value(const std::string& key, const std::string& fallback = {}) const {
    return properties_.contains(key) ? properties_.at(key).value : fallback;
  }

  /// For the keys that only librdkafka has: its files know no escapes.
  std::string verbatim(const std::string& key, const std::string& fallback) const {
    return properties_.contains(key) ? properties_.at(key).verbatim : fallback;
  }

  void reject(const std::string& key, const std::string& why) {
    auto given = properties_.contains(key) ? properties_.at(key) : property{};
    auto line = given.line > 0 ? ":" + std::to_string(given.line) : "";
    if (error_.empty())
      error_ = path_ + line + ": " + (given.written_key.empty() ? key : given.written_key) + ": " + why;
  }

  /// Kafka resolves a relative path from the working directory; the file's own directory is the fallback.
  std::string resolve(const std::string& path) const {
    std::error_code ignored;
    return std::filesystem::exists(path, ignored) ? path : (std::filesystem::path{path_}.parent_path() / path).string();
  }

  /// `given` is a path if the key names a location, and otherwise the store itself.
  result<std::string> content_of(const std::string& key, const std::string& given) const {
    return key.ends_with(".location") ? read_small_file(resolve(given)) : result<std::string>{given};
  }

  key_pair identity(const std::string& key) {
    if (value(key).empty())
      return {};
    auto opened = content_of(key, value(key)).and_then([&](const std::string& data) {
      return open_key_store(data, value("ssl.keystore.password"), value("ssl.key.password"));
    });
    if (!opened)
      reject(key, opened.error().detail);
    return opened.value_or(key_pair{});
  }

  std::string trusted(const std::string& key, const std::string& given, const std::string& password) {
    if (given.empty() || given == "probe")
      return {};
    std::error_code ignored;
    auto pem = key.ends_with(".location") && std::filesystem::is_directory(resolve(given), ignored)
                   ? read_trust_directory(resolve(given))
                   : content_of(key, given).and_then([&](const std::string& data) {
                       return open_trust_store(data, password);
                     });
    if (!pem)
      reject(key, pem.error().detail);
    return pem.value_or("");
  }

  std::string trusted(const std::string& key) { return trusted(key, value(key), value("ssl.truststore.password")); }

  void read_tls() {
    for (auto* key : {"ssl.truststore.location", "ssl.truststore.certificates", "ssl.ca.location", "ssl.ca.pem"})
      settings_.ca_pem += trusted(key);
    for (auto* key : {"ssl.keystore.location", "ssl.keystore.certificate.chain", "ssl.keystore.key",
                      "ssl.certificate.location", "ssl.certificate.pem", "ssl.key.location", "ssl.key.pem"}) {
      auto found = identity(key);
      if (settings_.certificate_pem.empty())
        settings_.certificate_pem = found.certificate;
      if (settings_.key_pem.empty())
        settings_.key_pem = found.key;
    }
    auto identification = value("ssl.endpoint.identification.algorithm", "https");
    settings_.verify_hostname = !identification.empty() && !is_same_name(identification, "none");
    if (is_same_name(value("enable.ssl.certificate.verification"), "false"))
      reject("enable.ssl.certificate.verification", "verification cannot be disabled: set ssl.ca.location");
  }

  void read_sasl() {
    auto* key = properties_.contains("sasl.mechanisms") ? "sasl.mechanisms" : "sasl.mechanism";
    if (auto mechanism = parse_mechanism(value(key)))
      settings_.mechanism = *mechanism;
    else
      reject(key, "expected SCRAM-SHA-256, SCRAM-SHA-512, PLAIN or OAUTHBEARER; Kerberos is not supported");
    if (auto options = parse_jaas_options(value("sasl.jaas.config")))
      jaas_ = std::move(*options);
    else if (properties_.contains("sasl.jaas.config"))
      reject("sasl.jaas.config", options.error().detail);
    if (is_same_name(jaas_["tokenauth"], "true"))
      reject("sasl.jaas.config", "delegation tokens are not supported");
    settings_.username = verbatim("sasl.username", jaas_["username"]);
    settings_.password = verbatim("sasl.password", jaas_["password"]);
    if (settings_.mechanism == sasl_mechanism::oauthbearer)
      read_token_source();
  }

  void read_token_source() {
    const std::string prefix = "sasl.oauthbearer.";
    http_request request{value(prefix + "token.endpoint.url")};
    if (request.url.empty())
      return;
    if (auto file = path_of_url(request.url)) {
      settings_.token = [path = resolve(*file)] {
        return read_secret_file(path).map([](const secret& token) { return token.reveal(); });
      };
      return;
    }
    if (!is_private_url(request.url))
      reject(prefix + "token.endpoint.url", "expected a file: or https: URL; http: is allowed for loopback only");
    // Java takes the endpoint's trust store from the options of the login module.
    request.security.ca_pem = trusted("https.ca.location") + trusted("https.ca.pem");
    for (const auto* key : {"ssl.truststore.location", "ssl.truststore.certificates"})
      request.security.ca_pem +=
          trusted(std::string{"sasl.jaas.config: "} + key, jaas_[key], jaas_["ssl.truststore.password"]);
    request.security.username =
        verbatim(prefix + "client.id", value(prefix + "client.credentials.client.id", jaas_["clientId"]));
    request.security.password =
        verbatim(prefix + "client.secret", value(prefix + "client.credentials.client.secret", jaas_["clientSecret"]));
    request.form.emplace_back("grant_type", "client_credentials");
    if (auto scope = value(prefix + "scope", jaas_["scope"]); !scope.empty())
      request.form.emplace_back("scope", scope);
    settings_.token = [endpoint = std::make_shared<token_endpoint>(std::move(request))] { return endpoint->current(); };
  }

  std::string path_;
  property_map properties_;
  std::map<std::string, std::string> jaas_;
  client_security settings_;
  std::string error_;
};

} // namespace

result<property_map> read_properties(const std::string& path) {
  auto text = read_small_file(path);
  if (!text)
    return fail(std::move(text));
  if (text->find('\0') != std::string::npos)
    return fail(errc::invalid_config, path + " is not UTF-8 text");
  return parse_properties(*text);
}

result<client_properties> to_client_properties(const std::string& path, property_map properties) {
  return properties_reader{path, std::move(properties)}.read();
}

result<client_properties> read_client_properties(const std::string& path) {
  return read_properties(path).and_then([&](const property_map& read) { return to_client_properties(path, read); });
}

} // namespace troupe::security
