// How a client secures its connections: TLS and SASL settings, given in code or read from a client.properties file.
#pragma once

#include <troupe/error.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::security {

enum class security_protocol { plaintext, ssl, sasl_plaintext, sasl_ssl };
enum class sasl_mechanism { scram_sha_256, scram_sha_512, plain, oauthbearer };

constexpr bool uses_tls(security_protocol protocol) {
  return protocol == security_protocol::ssl || protocol == security_protocol::sasl_ssl;
}
constexpr bool uses_sasl(security_protocol protocol) {
  return protocol == security_protocol::sasl_plaintext || protocol == security_protocol::sasl_ssl;
}

/// Kafka's names: "SASL_SSL", "SCRAM-SHA-256". Parsing ignores letter case.
std::string_view name(security_protocol protocol);
std::string_view name(sasl_mechanism mechanism);
std::optional<security_protocol> parse_protocol(std::string_view text);
std::optional<sasl_mechanism> parse_mechanism(std::string_view text);

/// A password or key. It cannot be streamed or formatted, so it does not reach a log by accident.
class secret {
public:
  secret() = default;
  secret(std::string text) : text_(std::move(text)) {}
  secret(const char* text) : text_(text) {}

  const std::string& reveal() const { return text_; }
  bool empty() const { return text_.empty(); }
  bool operator==(const secret&) const = default;

private:
  std::string text_;
};

struct client_security {
  security_protocol protocol = security_protocol::plaintext;

  std::string ca_pem = {};          ///< trusted certificates as PEM text; empty: those of the system
  std::string certificate_pem = {}; ///< the client's certificate chain as PEM text; empty: none
  secret key_pem = {};              ///< its private key, unencrypted
  bool verify_hostname = true;

  sasl_mechanism mechanism = sasl_mechanism::scram_sha_256;
  std::string username = {};
  secret password = {};
  /// OAUTHBEARER: returns a current token. Called for each login, from any thread; may block for a few seconds.
  std::function<result<std::string>()> token = {};
};

/// Error: invalid_config if a setting that the protocol or mechanism needs is missing.
result<void> validate(const client_security& settings);

struct client_properties {
  std::string bootstrap_servers; ///< "HOST:PORT,HOST:PORT"; empty if not set
  std::string client_id;         ///< empty if not set
  client_security security;
};

/// Reads a configuration file of the Java client or of librdkafka, and the certificates that it names. Properties
/// that concern neither the connection nor security are ignored. Errors name the file, the line and the property.
result<client_properties> read_client_properties(const std::string& path);

} // namespace troupe::security
