// The client side of one SASL exchange. It does no I/O apart from calling the token callback.
#pragma once

#include <troupe/client_security.hpp>

namespace troupe::security {

class sasl_client {
public:
  /// `nonce` is for tests; by default it is random.
  explicit sasl_client(client_security settings, std::string nonce = {});

  /// The first SaslAuthenticate payload.
  result<std::string> start();
  /// Takes the server's payload. Returns the next one to send, or nothing once authenticated.
  /// Error: authentication_failed.
  result<std::optional<std::string>> step(std::string_view challenge);

private:
  result<std::optional<std::string>> prove(std::string_view server_first);

  client_security settings_;
  std::string nonce_;
  std::string client_first_bare_;
  std::string expected_server_final_;
  bool error_acknowledged_ = false;
};

} // namespace troupe::security
