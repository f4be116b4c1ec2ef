#define CAF_SUITE tokens
#include "caf/test/unit_test.hpp"

#include "runtime/security/crypto.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/openssl_handles.hpp"
#include "runtime/security/token_validator.hpp"

#include <jwt/algorithm.hpp>

using namespace troupe;
using namespace troupe::security;

namespace {

const std::string good_claims = R"({"iss":"idp","aud":["x","kafka"],"sub":"alice","nbf":500,"exp":1000})";

struct identity_provider {
  std::string coordinate(const char* name) const {
    BIGNUM* number = nullptr;
    EVP_PKEY_get_bn_param(key.get(), name, &number);
    std::string data(32, '\0');
    BN_bn2binpad(number_ptr{number}.get(), reinterpret_cast<unsigned char*>(data.data()), 32);
    return to_base64(data);
  }

  std::string sign(const std::string& claims, const std::string& algorithm = "ES256", const char* id = "one") const {
    memory_ptr pem{BIO_new(BIO_s_mem())};
    if (algorithm == "ES256")
      PEM_write_bio_PrivateKey(pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    else
      PEM_write_bio_PUBKEY(pem.get(), key.get());
    auto text =
        to_base64(R"({"typ":"at+jwt","alg":")" + algorithm + R"(","kid":")" + id + R"("})") + "." + to_base64(claims);
    auto signer = algorithm == "ES256" ? jwt::PEMSign<jwt::algo::ES256>::sign : jwt::HMACSign<jwt::algo::HS256>::sign;
    return text + "." + (algorithm == "none" ? "" : to_base64(signer(text_in(pem.get()), text).first));
  }

  std::string verdict(const std::string& token, std::int64_t now_s = 900) const {
    auto session = validator->validate(token, timestamp_ms{now_s * 1000});
    return session ? session->user + " until " + std::to_string(session->expires.value()) : session.error().detail;
  }

  std::string verdict_with(const std::string& from, const std::string& to) const {
    return verdict(sign(std::string{good_claims}.replace(good_claims.find(from), from.size(), to)));
  }

  key_ptr key{EVP_EC_gen("P-256")};
  int unknown_keys = 0;
  std::shared_ptr<const token_validator> validator =
      token_validator::parse(R"({"keys":[7,{"kty":"EC","kid":"one","crv":"P-256","x":")" + coordinate("qx")
                                 + R"(","y":")" + coordinate("qy") + R"("}]})",
                             {"idp", {"kafka"}, "sub", 30'000, [this] { ++unknown_keys; }})
          .value();
};

/// Signs with OpenSSL directly: RSA-PSS with a digest, and EdDSA without.
std::string signed_token(EVP_PKEY* key, const std::string& algorithm, const char* digest,
                         const std::string& claims = good_claims) {
  auto text = to_base64(R"({"alg":")" + algorithm + R"("})") + "." + to_base64(claims);
  const std::shared_ptr<EVP_MD_CTX> context{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  EVP_PKEY_CTX* padding = nullptr;
  EVP_DigestSignInit_ex(context.get(), &padding, digest, nullptr, nullptr, key, nullptr);
  if (digest) {
    EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING);
    EVP_PKEY_CTX_set_rsa_pss_saltlen(padding, RSA_PSS_SALTLEN_DIGEST);
  }
  std::string signature(512, '\0');
  auto size = signature.size();
  EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size, input_bytes(text),
                 text.size());
  return text + "." + to_base64(signature.substr(0, size));
}

/// Without leading zeros.
std::string number_of(const EVP_PKEY* key, const char* name) {
  BIGNUM* found = nullptr;
  EVP_PKEY_get_bn_param(key, name, &found);
  const number_ptr number{found};
  std::string data(static_cast<std::size_t>(BN_num_bytes(found)), '\0');
  BN_bn2bin(found, reinterpret_cast<unsigned char*>(data.data()));
  return data;
}

std::string verdict_of(const std::string& jwk, const std::string& token,
                       std::vector<std::string> audiences = {"kafka"}) {
  auto validator = token_validator::parse(R"({"keys":[{)" + jwk + "}]}", {"idp", std::move(audiences)});
  auto session = validator.and_then([&](auto& keys) { return keys->validate(token, timestamp_ms{900'000}); });
  return session ? session->user : session.error().detail;
}

std::string ec_jwk(const std::string& x, const std::string& y) {
  return R"("kty":"EC","crv":"P-256","x":")" + to_base64(x) + R"(","y":")" + to_base64(y) + '"';
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(token_tests, identity_provider)

CAF_TEST(a token is valid within its times and the clock skew) {
  auto token = sign(good_claims);
  CAF_CHECK_EQUAL(verdict(token, 469), "the token is not valid yet");
  CAF_CHECK_EQUAL(verdict(token, 470), "alice until 1000000");
  CAF_CHECK_EQUAL(verdict(token, 1029), "alice until 1030000");
  CAF_CHECK_EQUAL(verdict(token, 1030), "the token has expired");
}

CAF_TEST(every claim is checked) {
  CAF_CHECK_EQUAL(verdict_with(R"(["x","kafka"])", R"("kafka")"), "alice until 1000000");
  CAF_CHECK_EQUAL(verdict_with("idp", "other"), "the token has the wrong issuer");
  CAF_CHECK_EQUAL(verdict_with("kafka", "kafka2"), "the token has the wrong audience");
  CAF_CHECK_EQUAL(verdict_with("aud", "a"), "the token has the wrong audience");
  CAF_CHECK_EQUAL(verdict_with("exp", "e"), "the token has no expiry time");
  CAF_CHECK_EQUAL(verdict_with(R"("alice")", "1"), "the token has no usable 'sub' claim");
}

CAF_TEST(claims of the wrong type or range are rejected) {
  CAF_CHECK_EQUAL(verdict_with(R"("idp")", "7"), "the token has the wrong issuer");
  CAF_CHECK_EQUAL(verdict_with(R"("kafka")", R"(7,["kafka"])"), "the token has the wrong audience");
  CAF_CHECK_EQUAL(verdict_with("1000", R"("1000")"), "the token has no expiry time");
  CAF_CHECK_EQUAL(verdict_with("1000", "-100"), "the token has expired");
  CAF_CHECK_EQUAL(verdict_with("500", "1e30"), "the token is not valid yet");
  CAF_CHECK_EQUAL(verdict(sign(good_claims), 7'000'000'000), "the token has expired");
}

CAF_TEST(only a signature by a key of the set counts) {
  CAF_CHECK_EQUAL(verdict(identity_provider{}.sign(good_claims)), "the token has an invalid signature");
  auto token = sign(good_claims);
  CAF_CHECK_EQUAL(verdict(token.substr(0, token.size() - 8)), "the token has an invalid signature");
  CAF_CHECK_EQUAL(verdict(sign(good_claims, "none")), "the token is not a signed JWT");
  for (const auto& bad : {sign(good_claims, "none") + "AAAA", sign(good_claims, "HS256")})
    CAF_CHECK(verdict(bad).starts_with("the token has an unsupported signature algorithm"));
  CAF_CHECK_EQUAL(unknown_keys, 0);
  CAF_CHECK(verdict(sign(good_claims, "ES256", "two")).ends_with("not in the JWKS"));
  CAF_CHECK_EQUAL(unknown_keys, 1);
}

CAF_TEST(coordinates need no padding and may have a sign byte) {
  while (number_of(key.get(), "qx").size() == 32)
    key.reset(EVP_EC_gen("P-256"));
  CAF_CHECK_EQUAL(
      verdict_of(ec_jwk(number_of(key.get(), "qx"), '\0' + number_of(key.get(), "qy")), sign(good_claims, "ES256", "")),
      "alice");
}

CAF_TEST(without an expected audience a token must have none) {
  auto jwk = ec_jwk(number_of(key.get(), "qx"), number_of(key.get(), "qy"));
  CAF_CHECK_EQUAL(verdict_of(jwk, sign(R"({"iss":"idp","sub":"alice","exp":1000})", "ES256", ""), {}), "alice");
  CAF_CHECK(verdict_of(jwk, sign(good_claims, "ES256", ""), {}).starts_with("the token has an audience"));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(an RSA key verifies PSS unless it names another algorithm) {
  const key_ptr key{EVP_RSA_gen(2048)};
  auto jwk = R"("kty":"RSA","e":"AQAB","n":")" + to_base64(number_of(key.get(), "n")) + '"';
  for (const std::string bits : {"256", "384", "512"})
    CAF_CHECK_EQUAL(verdict_of(jwk, signed_token(key.get(), "PS" + bits, ("SHA" + bits).c_str())), "alice");
  for (auto algorithm : {"PS384", "RS256"})
    CAF_CHECK_EQUAL(verdict_of(jwk, signed_token(key.get(), algorithm, "SHA256")),
                    "the token has an invalid signature");
  CAF_CHECK(
      verdict_of(jwk + R"(,"alg":"RS256")", signed_token(key.get(), "PS256", "SHA256")).ends_with("not in the JWKS"));
}

CAF_TEST(both Edwards curves verify) {
  for (const std::string curve : {"Ed25519", "Ed448"}) {
    const key_ptr key{EVP_PKEY_Q_keygen(nullptr, nullptr, curve.c_str())};
    const key_ptr other{EVP_PKEY_Q_keygen(nullptr, nullptr, curve.c_str())};
    std::string point(64, '\0');
    auto size = point.size();
    EVP_PKEY_get_raw_public_key(key.get(), reinterpret_cast<unsigned char*>(point.data()), &size);
    auto jwk = R"("kty":"OKP","alg":"EdDSA","crv":")" + curve + R"(","x":")" + to_base64(point.substr(0, size)) + '"';
    CAF_CHECK_EQUAL(verdict_of(jwk, signed_token(key.get(), "EdDSA", nullptr)), "alice");
    CAF_CHECK_EQUAL(verdict_of(jwk, signed_token(key.get(), curve, nullptr)), "alice");
    CAF_CHECK_EQUAL(verdict_of(jwk, signed_token(other.get(), "EdDSA", nullptr)), "the token has an invalid signature");
  }
}

CAF_TEST(a redirect never gives up TLS or leaves loopback without it) {
  CAF_CHECK(may_redirect("https://a.invalid/", "https://b.invalid/")
            && may_redirect("http://localhost/", "https://b.invalid/"));
  CAF_CHECK(may_redirect("http://localhost/", "http://127.0.0.1:1/keys"));
  for (auto target : {"http://b.invalid/", "http://localhost/", "file:///keys"})
    CAF_CHECK(!may_redirect("https://a.invalid/", target));
  CAF_CHECK(!may_redirect("http://localhost/", "http://b.invalid/"));
}

CAF_TEST(a key set without a usable key is an error) {
  for (auto bad : {"", "[]", R"({"keys":3})",
                   R"({"keys":[{"kty":"oct","k":"AAAA"},{"kty":"RSA","n":"AQAB","e":"AQAB"},{"kty":"EC"}]})"})
    CAF_CHECK(!token_validator::parse(bad, {}));
}

CAF_TEST(plain HTTP is private only on loopback) {
  for (auto url : {"https://idp.invalid/keys", "http://127.0.0.1:1/", "http://[::1]/", "http://localhost"})
    CAF_CHECK(is_private_url(url));
  for (auto url : {"http://idp.invalid", "http://127.0.0.1.invalid", "http://localhost@idp.invalid", "ftp://localhost"})
    CAF_CHECK(!is_private_url(url));
}
