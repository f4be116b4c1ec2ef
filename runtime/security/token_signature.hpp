// The public keys of a JWKS (RFC 7517, RFC 8037) and the signature algorithms that they verify (RFC 7518).
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace troupe::security {

/// The key type ("RSA", "EC" or "OKP") of an algorithm; empty if that is not supported.
std::string_view key_type_of(const std::string& algorithm);

/// Empty if the key is not usable.
std::string pem_of_jwk(const nlohmann::json& jwk);

/// `token` has three parts, and `algorithm` is supported.
bool has_valid_signature(const std::string& token, const std::string& algorithm, const std::string& pem);

} // namespace troupe::security
