#include "runtime/security/sasl_server.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/security_image.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/text.hpp"
#include "runtime/security/token_validator.hpp"

namespace troupe::security {

namespace {

using metadata::security_image;

/// The name in the attribute `prefix`NAME, with =2C and =3D decoded. Empty if it is malformed.
std::string decode_sasl_name(std::string_view attribute, std::string_view prefix) {
  if (!attribute.starts_with(prefix))
    return {};
  auto pieces = strings::split(attribute.substr(prefix.size()), '=');
  std::string decoded{pieces.front()};
  for (auto piece : std::span{pieces}.subspan(1)) {
    if (!piece.starts_with("2C") && !piece.starts_with("3D"))
      return {};
    decoded.append(piece.starts_with("2C") ? "," : "=").append(piece.substr(2));
  }
  return decoded;
}

/// Channel binding is not supported, and a client may not ask to act as another user.
bool is_acceptable_gs2_header(const std::vector<std::string_view>& fields, const std::string& user) {
  return fields.size() > 2 && (fields[0] == "n" || fields[0] == "y")
         && (fields[1].empty() || decode_sasl_name(fields[1], "a=") == user);
}

/// An unknown user gets a credential that no password matches. Its salt is derived from a stored secret, so it is the
/// same on every attempt and every broker, like a real one.
scram_credential credential_or_decoy(const security_image& image, const std::string& user, scram_hash hash) {
  auto* last_user = image.users().floor(std::string_view{"\xff"}).second;
  auto salt = hmac(hash, last_user ? last_user->begin()->second.server_key : "", "decoy:" + user);
  auto* real = image.find_credential(user, hash);
  return real ? *real
              : scram_credential{to_alphanumeric(salt.substr(0, scram_salt_bytes)), {}, {}, scram_iterations_min};
}

const char* mismatch_reason(const scram_credential& credential) {
  return credential.stored_key.empty() ? "unknown user, or no credential for this mechanism" : "wrong password";
}

std::string_view bearer_token_in(const std::vector<std::string_view>& pairs) {
  constexpr std::string_view prefix = "auth=bearer ";
  for (auto pair : pairs)
    if (is_same_name(pair.substr(0, prefix.size()), prefix))
      return strings::trim(pair.substr(prefix.size()));
  return {};
}

} // namespace

bool is_revoked(const login& session, const security_image& image) {
  if (session.mechanism == sasl_mechanism::oauthbearer)
    return false;
  if (session.mechanism == sasl_mechanism::plain)
    return !image.users().find(session.user);
  return !image.find_credential(session.user, hash_of(session.mechanism));
}

sasl_server::sasl_server(sasl_mechanism mechanism, std::shared_ptr<const token_validator> tokens, std::string nonce)
    : mechanism_(mechanism), tokens_(std::move(tokens)),
      nonce_(nonce.empty() ? random_text(scram_nonce_length) : std::move(nonce)) {}

sasl_step sasl_server::step(std::string_view message, const security_image& image, timestamp_ms now) {
  if (finished_)
    return reject("the exchange has ended");
  sasl_step next;
  if (mechanism_ == sasl_mechanism::plain)
    next = plain(message, image);
  else if (mechanism_ == sasl_mechanism::oauthbearer)
    next = bearer(message, now);
  else
    next = transcript_.empty() ? scram_first(message, image) : scram_final(message, image);
  finished_ = next.outcome != sasl_step::status::challenge;
  return next;
}

sasl_step sasl_server::reject(std::string reason) const {
  return {sasl_step::status::failure,
          "Authentication failed: invalid credentials for SASL mechanism " + std::string{name(mechanism_)},
          {user_.substr(0, metadata::security_name_max_bytes), mechanism_},
          std::move(reason)};
}

sasl_step sasl_server::scram_first(std::string_view message, const security_image& image) {
  auto fields = strings::split(message, ',');
  if (fields.size() >= 4)
    user_ = decode_sasl_name(fields[2], "n=");
  if (user_.empty() || !fields[3].starts_with("r=") || fields[3] == "r=")
    return reject("malformed client-first message");
  if (!is_acceptable_gs2_header(fields, user_))
    return reject("channel binding and a different authorization id are not supported");
  if (std::find(fields.begin(), fields.end(), "tokenauth=true") != fields.end())
    return reject("delegation tokens are not supported");
  gs2_header_ = message.substr(0, fields[0].size() + fields[1].size() + 2);
  client_nonce_ = fields[3].substr(2);
  auto credential = credential_or_decoy(image, user_, hash_of(mechanism_));
  auto challenge = "r=" + client_nonce_ + nonce_ + ",s=" + to_base64(credential.salt)
                   + ",i=" + std::to_string(credential.iterations);
  transcript_ = std::string{message.substr(gs2_header_.size())} + "," + challenge;
  return {sasl_step::status::challenge, std::move(challenge)};
}

sasl_step sasl_server::scram_final(std::string_view message, const security_image& image) {
  auto fields = strings::split(message, ',');
  auto proof = fields.back().starts_with("p=") ? from_base64(fields.back().substr(2)) : std::nullopt;
  if (fields.size() < 3 || !proof || fields[0] != "c=" + to_base64(gs2_header_))
    return reject("malformed client-final message");
  // Older librdkafka releases send their own nonce twice.
  if (fields[1] != "r=" + client_nonce_ + nonce_ && fields[1] != "r=" + client_nonce_ + client_nonce_ + nonce_)
    return reject("the nonce does not match the challenge");
  auto hash = hash_of(mechanism_);
  auto credential = credential_or_decoy(image, user_, hash);
  transcript_.append(",").append(message.substr(0, message.rfind(',')));
  if (!is_valid_proof(hash, credential, std::move(*proof), transcript_))
    return reject(mismatch_reason(credential));
  return {sasl_step::status::success,
          "v=" + to_base64(hmac(hash, credential.server_key, transcript_)),
          {user_, mechanism_}};
}

sasl_step sasl_server::plain(std::string_view message, const security_image& image) {
  auto fields = strings::split(message, '\0');
  if (fields.size() != 3 || fields[1].empty() || fields[2].empty())
    return reject("malformed PLAIN message");
  user_ = fields[1];
  if (!fields[0].empty() && fields[0] != user_)
    return reject("the authorization id differs from the user name");
  auto* known = image.users().find(user_);
  auto hash = known ? known->begin()->first : scram_hash::sha_256;
  auto credential = credential_or_decoy(image, user_, hash);
  auto salted = salted_password(hash, fields[2], credential.salt, credential.iterations);
  if (!equal_in_constant_time(make_verifier(hash, salted, {}, 0).stored_key, credential.stored_key))
    return reject(mismatch_reason(credential));
  return {sasl_step::status::success, {}, {user_, mechanism_}};
}

sasl_step sasl_server::bearer(std::string_view message, timestamp_ms now) {
  if (!token_error_.empty())
    return reject(token_error_);
  auto pairs = strings::split(message, '\1');
  auto token = bearer_token_in(pairs);
  if (token.empty() || !message.ends_with("\1\1"))
    return reject("malformed OAUTHBEARER message");
  if (!tokens_)
    return reject("no JWKS has been loaded");
  auto session = tokens_->validate(token, now);
  if (!session) {
    token_error_ = session.error().detail;
    return {sasl_step::status::challenge, R"({"status":"invalid_token"})"};
  }
  user_ = session->user;
  if (!is_acceptable_gs2_header(strings::split(pairs.front(), ','), user_))
    return reject("the authorization id differs from the token's subject");
  return {sasl_step::status::success, {}, std::move(*session)};
}

} // namespace troupe::security
