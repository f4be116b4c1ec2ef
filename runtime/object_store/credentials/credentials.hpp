// AWS access keys, and the formats in which they arrive. No error quotes its input.
#pragma once

#include "runtime/object_store/aws_config.hpp"
#include <troupe/client_security.hpp>

#include <cstdint>

namespace troupe::objects {

struct credentials {
  std::string key_id;
  security::secret secret_key;
  security::secret session_token{};
  std::optional<std::int64_t> expires_at_ms{};
  std::string origin{}; ///< where an operator corrects them

  friend bool operator==(const credentials&, const credentials&) = default;
};

/// Whether the text can be sent as the value of an HTTP header.
bool is_header_value(std::string_view text);

/// errc::invalid_config if a key is missing or has a character that no key has.
result<credentials> checked(credentials found);

/// Nothing if the profile has none.
std::optional<credentials> keys_in(const aws_profile& profile);

/// AWS's shared credentials file. Keys before the first section belong to the profile "default".
result<credentials> parse_credentials_file(std::string_view text, std::string_view profile);
/// The response of the container and instance endpoints.
result<credentials> parse_credentials_json(std::string_view text);
/// The output of a credential_process, in which the expiration is optional.
result<credentials> parse_process_output(std::string_view text);
/// The response to STS's AssumeRole or AssumeRoleWithWebIdentity.
result<credentials> parse_role_response(std::string_view xml);

} // namespace troupe::objects
