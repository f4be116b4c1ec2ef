// Translates the properties of Kafka's Java client and of librdkafka into client_security.
#include "runtime/base/clock.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/config_providers.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/json_fields.hpp"
#include "runtime/security/key_store.hpp"
#include "runtime/security/properties.hpp"
#include "runtime/security/text.hpp"
#include "runtime/security/token_assertion.hpp"
#include <troupe/client_security.hpp>

#include <filesystem>
#include <mutex>

namespace troupe::security {

namespace {

constexpr std::string_view assertion_grant = "urn:ietf:params:oauth:grant-type:jwt-bearer";

using jwt_source = std::function<result<std::string>()>;

/// Gets tokens from an OAuth server (RFC 6749, 4.4; RFC 7523), and reuses each for half its lifetime.
class token_endpoint {
public:
  /// If there is an `assertion`, each request gets a new one in the form's field `assertion_field`.
  token_endpoint(http_request request, jwt_source assertion, std::string assertion_field)
      : request_(std::move(request)), assertion_(std::move(assertion)), assertion_field_(std::move(assertion_field)) {}

  result<std::string> current() {
    std::lock_guard lock{mutex_};
    auto now_ms = system_clock{}.monotonic_ns() / ns_per_ms;
    if (!token_.empty() && now_ms < refresh_at_ms_)
      return token_;
    auto request = request_;
    if (assertion_) {
      auto assertion = assertion_();
      if (!assertion)
        return assertion;
      request.form.emplace_back(assertion_field_, std::move(*assertion));
    }
    auto response = http_fetch(request);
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
  jwt_source assertion_;
  std::string assertion_field_;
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

  /// Kafka's own classes do what this reader does.
  void reject_plug_in(const std::string& key) {
    if (const auto type = value(key); !type.empty() && !type.starts_with("org.apache.kafka."))
      reject(key, "Java plug-ins are not supported");
  }

  void read_tls() {
    reject_plug_in("ssl.engine.factory.class");
    if (!value("ssl.crl.location").empty())
      reject("ssl.crl.location", "revocation lists are not supported");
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
    for (const auto* plug_in : {"sasl.login.class", "sasl.login.callback.handler.class",
                                "sasl.client.callback.handler.class", "sasl.oauthbearer.jwt.retriever.class"})
      reject_plug_in(plug_in);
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

  std::int64_t seconds(const std::string& key, std::int64_t fallback) {
    const auto number = strings::to_number<std::uint32_t>(value(key, std::to_string(fallback)));
    if (!number)
      reject(key, "expected a number of seconds");
    return number.value_or(0);
  }

  void read_assertion_template(const std::string& key, assertion_settings& into) {
    const auto text = read_small_file(resolve(value(key)));
    if (!text)
      return reject(key, text.error().detail);
    const auto document = parse_json(*text);
    auto part = [&](const char* name) { return document.contains(name) ? document[name] : nlohmann::json::object(); };
    if (!document.is_object() || !part("header").is_object() || !part("payload").is_object())
      return reject(key, "expected JSON with the objects header and payload");
    into.header = part("header");
    into.claims = part("payload");
  }

  /// Null if the file asks for no assertion.
  jwt_source read_assertion() {
    const std::string prefix = "sasl.oauthbearer.assertion.";
    if (const auto file = value(prefix + "file"); !file.empty())
      return token_in_file(file);
    const auto key_file = prefix + "private.key.file";
    if (value(key_file).empty()) {
      if (const auto other = properties_.lower_bound(prefix);
          other != properties_.end() && other->first.starts_with(prefix))
        reject(other->first, "needs " + key_file + " or " + prefix + "file");
      return nullptr;
    }
    const auto key = read_small_file(resolve(value(key_file))).and_then([&](const std::string& content) {
      return open_key_store(content, value(prefix + "private.key.passphrase"));
    });
    if (!key)
      reject(key_file, key.error().detail);
    assertion_settings assertion{.algorithm = strings::upper(value(prefix + "algorithm", "RS256")),
                                 .key_pem = key.value_or(key_pair{}).key,
                                 .valid_after_s = seconds(prefix + "claim.exp.seconds", 300),
                                 .valid_before_s = seconds(prefix + "claim.nbf.seconds", 60),
                                 .has_id = is_same_name(value(prefix + "claim.jti.include"), "true")};
    if (!value(prefix + "template.file").empty())
      read_assertion_template(prefix + "template.file", assertion);
    for (const auto* claim : {"iss", "sub", "aud"})
      if (const auto text = value(prefix + "claim." + claim); !text.empty())
        assertion.claims[claim] = text;
    if (const auto trial = make_assertion(assertion, 0); !trial)
      reject(prefix + "algorithm", trial.error().detail);
    return [assertion] { return make_assertion(assertion, system_clock{}.wall().value() / 1000); };
  }

  /// Reads the file each time, because another program renews it.
  jwt_source token_in_file(const std::string& file) const {
    return [path = resolve(file)] {
      return read_secret_file(path).transform([](const secret& token) { return token.reveal(); });
    };
  }

  /// An assertion is either the grant itself, or takes the place of the client's secret.
  void read_grant(http_request request) {
    const std::string prefix = "sasl.oauthbearer.";
    auto assertion = read_assertion();
    const auto by_class = value(prefix + "jwt.retriever.class").ends_with(".JwtBearerJwtRetriever");
    const auto grant = value(prefix + "grant.type", by_class ? std::string{assertion_grant} : "client_credentials");
    if (grant != "client_credentials" && grant != assertion_grant)
      reject(prefix + "grant.type", "expected client_credentials or " + std::string{assertion_grant});
    if (grant == assertion_grant && !assertion)
      reject(prefix + "assertion.private.key.file", "the grant jwt-bearer needs this, or " + prefix + "assertion.file");
    request.form.emplace_back("grant_type", grant);
    if (auto scope = value(prefix + "scope", jaas_["scope"]); !scope.empty())
      request.form.emplace_back("scope", scope);
    if (assertion) {
      const auto client_id = std::exchange(request.security.username, {});
      request.security.password = {};
      if (grant != assertion_grant && !client_id.empty())
        request.form.emplace_back("client_id", client_id);
      if (grant != assertion_grant)
        request.form.emplace_back("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
    }
    const auto endpoint = std::make_shared<token_endpoint>(std::move(request), std::move(assertion),
                                                           grant == assertion_grant ? "assertion" : "client_assertion");
    settings_.token = [endpoint] { return endpoint->current(); };
  }

  void read_token_source() {
    const std::string prefix = "sasl.oauthbearer.";
    if (!value(prefix + "extensions").empty())
      reject(prefix + "extensions", "SASL extensions are not supported");
    for (const auto& [option, text] : jaas_)
      if (option.starts_with("extension_"))
        reject("sasl.jaas.config", "SASL extensions such as " + option + " are not supported");
    http_request request{value(prefix + "token.endpoint.url")};
    if (request.url.empty())
      return;
    if (auto file = path_of_url(request.url)) {
      settings_.token = token_in_file(*file);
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
    read_grant(std::move(request));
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
  return resolve_config_providers(path, parse_properties(*text), provider_sources::of_process());
}

result<client_properties> to_client_properties(const std::string& path, property_map properties) {
  return properties_reader{path, std::move(properties)}.read();
}

result<client_properties> read_client_properties(const std::string& path) {
  return read_properties(path).and_then([&](const property_map& read) { return to_client_properties(path, read); });
}

} // namespace troupe::security
