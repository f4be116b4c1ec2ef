#include "runtime/security/token_assertion.hpp"

#include "runtime/security/crypto.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <jwt/algorithm.hpp>

namespace troupe::security {

namespace {

constexpr std::size_t assertion_id_length = 32;
constexpr int es256_key_bits = 256;

std::string to_base64_url(std::string_view data) {
  auto text = to_base64(data);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::string to_token_part(const nlohmann::json& object) {
  return to_base64_url(object.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

bool fits_algorithm(const std::string& pem, const std::string& algorithm) {
  const key_ptr key{PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, nullptr, nullptr)};
  ERR_clear_error();
  if (key && algorithm == "ES256")
    return EVP_PKEY_is_a(key.get(), "EC") == 1 && EVP_PKEY_get_bits(key.get()) == es256_key_bits;
  return key && algorithm == "RS256" && EVP_PKEY_is_a(key.get(), "RSA") == 1;
}

} // namespace

result<std::string> make_assertion(const assertion_settings& settings, std::int64_t now_s) {
  const auto& pem = settings.key_pem.reveal();
  if (!fits_algorithm(pem, settings.algorithm))
    return fail(errc::invalid_config, "expected RS256 with an RSA key, or ES256 with a key on the curve P-256");
  auto header = settings.header;
  header["alg"] = settings.algorithm;
  header["typ"] = "JWT";
  auto claims = settings.claims;
  claims["iat"] = now_s;
  claims["nbf"] = now_s - settings.valid_before_s;
  claims["exp"] = now_s + settings.valid_after_s;
  if (settings.has_id)
    claims["jti"] = random_text(assertion_id_length);
  const auto text = to_token_part(header) + '.' + to_token_part(claims);
  const auto sign =
      settings.algorithm == "ES256" ? jwt::PEMSign<jwt::algo::ES256>::sign : jwt::PEMSign<jwt::algo::RS256>::sign;
  const auto [signature, problem] = sign(pem, text);
  if (problem)
    return fail(errc::invalid_config, "cannot sign the assertion: " + problem.message());
  return text + '.' + to_base64_url(signature);
}

} // namespace troupe::security
