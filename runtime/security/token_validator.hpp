// Validates OAuth 2 access tokens (JWT, RFC 7519) against one key set (JWKS, RFC 7517). Immutable once parsed.
#pragma once

#include "runtime/security/sasl_server.hpp"

#include <vector>

namespace troupe::security {

struct token_policy {
  std::string issuer;
  std::vector<std::string> audiences; ///< a token must name one of them; if there are none, it must name none
  std::string subject_claim = "sub";
  std::int64_t clock_skew_ms = 30'000;
  /// Called for a token whose key is not in the set, which may be out of date.
  std::function<void()> on_unknown_key = {};
};

class token_validator {
public:
  /// Uses the RSA (2048 bits or more), EC and EdDSA signing keys. Error: invalid_config if there is none.
  static result<std::shared_ptr<const token_validator>> parse(std::string_view jwks, token_policy policy);

  /// Error: authentication_failed, with a detail that contains nothing of the token.
  result<login> validate(std::string_view token, timestamp_ms now) const;

private:
  struct signing_key {
    std::string id;
    std::string type;
    std::string algorithm; ///< empty: any for its type
    std::string pem;
  };

  result<std::string> verified_claims(std::string_view token) const;

  token_policy policy_;
  std::vector<signing_key> keys_;
};

} // namespace troupe::security
