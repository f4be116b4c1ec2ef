#include "runtime/security/sasl_client.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/text.hpp"

#include <utility>

namespace troupe::security {

sasl_client::sasl_client(client_security settings, std::string nonce)
    : settings_(std::move(settings)), nonce_(nonce.empty() ? random_text(scram_nonce_length) : std::move(nonce)) {}

result<std::string> sasl_client::start() {
  if (settings_.mechanism == sasl_mechanism::plain)
    return '\0' + settings_.username + '\0' + settings_.password.reveal();
  if (settings_.mechanism == sasl_mechanism::oauthbearer) {
    if (!settings_.token)
      return fail(errc::authentication_failed, "OAUTHBEARER needs a token source");
    return settings_.token().transform([](const std::string& token) { return "n,,\1auth=Bearer " + token + "\1\1"; });
  }
  client_first_bare_ = "n=";
  for (auto c : settings_.username)
    client_first_bare_ += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  client_first_bare_ += ",r=" + nonce_;
  return "n,," + client_first_bare_;
}

result<std::optional<std::string>> sasl_client::step(std::string_view challenge) {
  constexpr std::size_t shown_max_bytes = 200;
  if (settings_.mechanism == sasl_mechanism::plain || settings_.mechanism == sasl_mechanism::oauthbearer) {
    if (challenge.empty())
      return std::optional<std::string>{};
    // RFC 7628: the client acknowledges an error challenge once, and the server then fails the exchange.
    if (settings_.mechanism == sasl_mechanism::oauthbearer && !std::exchange(error_acknowledged_, true))
      return std::optional<std::string>{"\1"};
    return fail(errc::authentication_failed, "unexpected challenge " + printable(challenge.substr(0, shown_max_bytes)));
  }
  if (expected_server_final_.empty())
    return prove(challenge);
  if (!equal_in_constant_time(strings::split(challenge, ',').front(), expected_server_final_))
    return fail(errc::authentication_failed, "the server's SCRAM signature is invalid");
  return std::optional<std::string>{};
}

result<std::optional<std::string>> sasl_client::prove(std::string_view server_first) {
  auto fields = strings::split(server_first, ',');
  if (fields.size() < 3 || !fields[0].starts_with("r=" + nonce_) || !fields[1].starts_with("s=")
      || !fields[2].starts_with("i="))
    return fail(errc::authentication_failed, "the server's SCRAM challenge is malformed");
  auto salt = from_base64(fields[1].substr(2));
  auto iterations = metadata::to_int64(fields[2].substr(2)).value_or(0);
  if (!salt || iterations < scram_iterations_min || iterations > scram_iterations_max)
    return fail(errc::authentication_failed, "the server's SCRAM salt or iteration count is not acceptable");
  auto hash = hash_of(settings_.mechanism);
  auto salted = salted_password(hash, settings_.password.reveal(), *salt, static_cast<std::int32_t>(iterations));
  auto without_proof = "c=biws," + std::string{fields[0]};
  auto transcript = client_first_bare_ + "," + std::string{server_first} + "," + without_proof;
  expected_server_final_ = "v=" + to_base64(hmac(hash, make_verifier(hash, salted, {}, 0).server_key, transcript));
  return std::optional{without_proof + ",p=" + to_base64(client_proof(hash, salted, transcript))};
}

} // namespace troupe::security
