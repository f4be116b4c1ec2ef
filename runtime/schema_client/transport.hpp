// The port through which a registry_client reaches one server, and its implementation on HTTP.
#pragma once

#include <troupe/client_security.hpp>

#include <cstdint>
#include <vector>

namespace troupe::schema_client {

struct request {
  std::string method;
  std::string target; ///< the percent-encoded path and query, starting with '/'
  std::string body{}; ///< JSON, or empty
  std::int64_t timeout_ms = 0;
};

struct response {
  int status = 0;
  std::string body;
};

struct endpoint {
  std::string name; ///< for messages, without credentials; may be empty
  /// Blocks, and is called from several threads at once. Only io_error and timed_out are retried.
  std::function<result<response>(const request&)> exchange;
};

struct http_settings {
  /// "http://HOST:PORT,https://USER:PASSWORD@HOST:PORT/PREFIX". A missing scheme means http.
  std::string urls;
  /// The certificates for HTTPS, and a password (Basic) or, with oauthbearer, a token (Bearer). `protocol` is not used.
  /// A login in a URL takes precedence.
  security::client_security security{};
  /// Otherwise the login of `security` is sent only over HTTPS or to a loopback address. One in a URL is always sent.
  bool allows_cleartext_login = false;
  bool has_kafka_login = false; ///< by SASL_INHERIT
};

/// One endpoint for each URL. Connects to none. Error: invalid_config.
result<std::vector<endpoint>> http_endpoints(const http_settings& settings);

/// Reads the schema.registry.*, basic.auth.* and bearer.auth.* keys of a client.properties file. `urls` is empty if the
/// file names none. Of Kafka's settings, it falls back only to the trusted certificates; the login needs SASL_INHERIT.
result<http_settings> read_registry_properties(const std::string& path);

} // namespace troupe::schema_client
