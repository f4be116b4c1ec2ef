#include "runtime/security/token_validator.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/json_fields.hpp"
#include "runtime/security/text.hpp"
#include "runtime/security/token_signature.hpp"

#include <algorithm>

namespace troupe::security {

namespace {

/// The token and the policy may both have lists.
bool names_audience(const nlohmann::json& claims, const std::vector<std::string>& expected) {
  auto audience = claims.find("aud");
  if (audience == claims.end() || audience->is_object())
    return false;
  for (const auto& one : *audience) // iterating over a string visits the string itself
    if (one.is_string() && std::ranges::contains(expected, one.get<std::string>()))
      return true;
  return false;
}

std::unexpected<error> invalid_token(const std::string& why) {
  return fail(errc::authentication_failed, "the token " + why);
}

} // namespace

result<std::shared_ptr<const token_validator>> token_validator::parse(std::string_view jwks, token_policy policy) {
  auto document = parse_json(jwks);
  if (!document.contains("keys"))
    return fail(errc::invalid_config, "the JWKS is not a JSON object with \"keys\"");
  auto validator = std::make_shared<token_validator>();
  validator->policy_ = std::move(policy);
  for (const auto& jwk : document["keys"]) {
    auto type = text_field(jwk, "kty");
    auto algorithm = text_field(jwk, "alg");
    auto signs = text_field(jwk, "use") != "enc" && (algorithm.empty() || key_type_of(algorithm) == type);
    if (auto pem = pem_of_jwk(jwk); signs && !pem.empty()) // an Edwards curve has one algorithm, under two names
      validator->keys_.push_back({text_field(jwk, "kid"), type, type == "OKP" ? "" : algorithm, std::move(pem)});
  }
  if (validator->keys_.empty())
    return fail(errc::invalid_config,
                "the JWKS has no EC or EdDSA signing key, and no RSA signing key of 2048 bits or more");
  return validator;
}

result<std::string> token_validator::verified_claims(std::string_view token) const {
  auto parts = strings::split(token, '.');
  if (parts.size() != 3
      || !std::all_of(parts.begin(), parts.end(), [](auto p) { return !p.empty() && from_base64(p); }))
    return invalid_token("is not a signed JWT");
  auto header = parse_json(*from_base64(parts[0]));
  auto algorithm = text_field(header, "alg");
  if (key_type_of(algorithm).empty() || header.contains("crit"))
    return invalid_token("has an unsupported signature algorithm or critical header");
  auto id = text_field(header, "kid");
  auto is_known = false;
  for (const auto& key : keys_) {
    if ((!id.empty() && id != key.id) || key.type != key_type_of(algorithm)
        || (!key.algorithm.empty() && key.algorithm != algorithm))
      continue;
    is_known = true;
    if (has_valid_signature(std::string{token}, algorithm, key.pem))
      return *from_base64(parts[1]);
  }
  if (!is_known && policy_.on_unknown_key)
    policy_.on_unknown_key();
  return invalid_token(is_known ? "has an invalid signature" : "is signed with a key that is not in the JWKS");
}

result<login> token_validator::validate(std::string_view token, timestamp_ms now) const {
  auto payload = verified_claims(token);
  if (!payload)
    return fail(std::move(payload));
  auto claims = parse_json(*payload);
  auto expires_ms = seconds_field_in_ms(claims, "exp");
  const auto has_come = [&](std::int64_t time_ms) { return time_ms / 1000 <= now.value() / 1000; };
  if (!expires_ms || has_come(*expires_ms + policy_.clock_skew_ms)) // RFC 7519 excludes the second of "exp"
    return invalid_token(expires_ms ? "has expired" : "has no expiry time");
  if (!has_come(seconds_field_in_ms(claims, "nbf").value_or(0) - policy_.clock_skew_ms))
    return invalid_token("is not valid yet");
  if (policy_.issuer.empty() || text_field(claims, "iss") != policy_.issuer)
    return invalid_token("has the wrong issuer");
  // RFC 7519, and Kafka: a token that names an audience is for that audience only.
  if (policy_.audiences.empty() && claims.contains("aud") && !claims["aud"].empty())
    return invalid_token("has an audience, but sasl_oauthbearer_expected_audience is not set");
  if (!policy_.audiences.empty() && !names_audience(claims, policy_.audiences))
    return invalid_token("has the wrong audience");
  auto user = text_field(claims, policy_.subject_claim.c_str());
  if (user.empty() || user.size() > metadata::security_name_max_bytes)
    return invalid_token("has no usable '" + policy_.subject_claim + "' claim");
  auto grace_ms = *expires_ms > now.value() ? 0 : policy_.clock_skew_ms;
  return login{std::move(user), sasl_mechanism::oauthbearer, timestamp_ms{*expires_ms + grace_ms}};
}

} // namespace troupe::security
