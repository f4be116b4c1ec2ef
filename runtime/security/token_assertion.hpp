// The signed JWT with which a client gets its OAuth token (RFC 7523).
#pragma once

#include <troupe/client_security.hpp>

#include <nlohmann/json.hpp>

namespace troupe::security {

struct assertion_settings {
  std::string algorithm = "RS256";
  secret key_pem{};
  nlohmann::json header = nlohmann::json::object(); ///< beside alg and typ
  nlohmann::json claims = nlohmann::json::object(); ///< beside the times and the id
  std::int64_t valid_after_s = 300;
  std::int64_t valid_before_s = 60; ///< for clocks that differ
  bool has_id = false;
};

/// `now_s` is the time since 1970. Error: invalid_config, for an algorithm other than RS256 and ES256 or a key that
/// does not fit it.
result<std::string> make_assertion(const assertion_settings& settings, std::int64_t now_s);

} // namespace troupe::security
