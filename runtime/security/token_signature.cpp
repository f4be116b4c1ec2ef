#include "runtime/security/token_signature.hpp"

#include "runtime/security/crypto.hpp"
#include "runtime/security/json_fields.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <map>

#include <jwt/algorithm.hpp>
#include <openssl/core_names.h>
#include <openssl/param_build.h>

namespace troupe::security {

namespace {

struct signature_algorithm {
  std::string_view key_type;
  jwt::verify_func_t verify = nullptr; ///< null for those that cpp-jwt lacks
  const char* pss_digest = nullptr;
};

/// Never "none", and never HMAC, for which the public key would serve as the secret.
const std::map<std::string, signature_algorithm> signature_algorithms{
    {"RS256", {"RSA", jwt::PEMSign<jwt::algo::RS256>::verify}},
    {"RS384", {"RSA", jwt::PEMSign<jwt::algo::RS384>::verify}},
    {"RS512", {"RSA", jwt::PEMSign<jwt::algo::RS512>::verify}},
    {"ES256", {"EC", jwt::PEMSign<jwt::algo::ES256>::verify}},
    {"ES384", {"EC", jwt::PEMSign<jwt::algo::ES384>::verify}},
    {"ES512", {"EC", jwt::PEMSign<jwt::algo::ES512>::verify}},
    {"PS256", {"RSA", nullptr, "SHA256"}},
    {"PS384", {"RSA", nullptr, "SHA384"}},
    {"PS512", {"RSA", nullptr, "SHA512"}},
    {"EdDSA", {"OKP"}},
    {"Ed25519", {"OKP"}},
    {"Ed448", {"OKP"}},
};
const std::map<std::string, std::size_t> coordinate_bytes{{"P-256", 32}, {"P-384", 48}, {"P-521", 66}};
constexpr int rsa_min_bits = 2048;

using parameter_builder = std::unique_ptr<OSSL_PARAM_BLD, freed_by<OSSL_PARAM_BLD_free>>;

std::string public_key_pem(const char* type, const parameter_builder& builder) {
  std::unique_ptr<OSSL_PARAM, freed_by<OSSL_PARAM_free>> parameters{OSSL_PARAM_BLD_to_param(builder.get())};
  std::unique_ptr<EVP_PKEY_CTX, freed_by<EVP_PKEY_CTX_free>> context{
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr)};
  EVP_PKEY* built = nullptr;
  auto valid = parameters && EVP_PKEY_fromdata_init(context.get()) == 1
               && EVP_PKEY_fromdata(context.get(), &built, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
  key_ptr key{built};
  memory_ptr pem{BIO_new(BIO_s_mem())};
  valid = valid && PEM_write_bio_PUBKEY(pem.get(), key.get()) == 1;
  ERR_clear_error();
  return valid ? text_in(pem.get()) : std::string{};
}

/// Some providers leave out a coordinate's leading zeros, and some add one as a sign.
std::string padded_coordinate(std::string number, std::size_t size) {
  number.erase(0, number.find_first_not_of('\0'));
  return std::string(size - std::min(size, number.size()), '\0') + number;
}

bool verifies_with_openssl(const std::string& pem, const char* pss_digest, std::string_view text,
                           std::string_view signature) {
  const key_ptr key{PEM_read_bio_PUBKEY(reader_of(pem).get(), nullptr, nullptr, nullptr)};
  const std::unique_ptr<EVP_MD_CTX, freed_by<EVP_MD_CTX_free>> context{EVP_MD_CTX_new()};
  EVP_PKEY_CTX* padding = nullptr;
  if (!key || !context
      || EVP_DigestVerifyInit_ex(context.get(), &padding, pss_digest, nullptr, nullptr, key.get(), nullptr) != 1)
    return false;
  if (pss_digest
      && (EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING) != 1
          || EVP_PKEY_CTX_set_rsa_pss_saltlen(padding, RSA_PSS_SALTLEN_DIGEST) != 1))
    return false;
  return EVP_DigestVerify(context.get(), input_bytes(signature), signature.size(), input_bytes(text), text.size()) == 1;
}

} // namespace

std::string_view key_type_of(const std::string& algorithm) {
  return signature_algorithms.contains(algorithm) ? signature_algorithms.at(algorithm).key_type : "";
}

std::string pem_of_jwk(const nlohmann::json& jwk) {
  auto raw = [&](const char* field) { return from_base64(text_field(jwk, field)).value_or(""); };
  auto number = [](const std::string& data) {
    return number_ptr{BN_bin2bn(input_bytes(data), input_size(data), nullptr)};
  };
  parameter_builder builder{OSSL_PARAM_BLD_new()};
  auto type = text_field(jwk, "kty");
  auto curve = text_field(jwk, "crv");
  if (type == "EC") {
    auto size = coordinate_bytes.contains(curve) ? coordinate_bytes.at(curve) : raw("x").size();
    auto point = "\4" + padded_coordinate(raw("x"), size) + padded_coordinate(raw("y"), size);
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
    return public_key_pem("EC", builder);
  }
  if (type == "OKP" && (curve == "Ed25519" || curve == "Ed448")) {
    auto point = raw("x");
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
    return public_key_pem(curve.c_str(), builder);
  }
  auto modulus = number(raw("n"));
  auto exponent = number(raw("e"));
  if (type != "RSA" || BN_num_bits(modulus.get()) < rsa_min_bits || BN_num_bits(exponent.get()) < 2)
    return {};
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return public_key_pem("RSA", builder);
}

bool has_valid_signature(const std::string& token, const std::string& algorithm, const std::string& pem) {
  const auto& known = signature_algorithms.at(algorithm);
  auto text = token.substr(0, token.rfind('.'));
  auto signature = token.substr(text.size() + 1);
  auto valid = known.verify ? known.verify(pem, text, signature).first
                            : verifies_with_openssl(pem, known.pss_digest, text, from_base64(signature).value_or(""));
  ERR_clear_error();
  return valid;
}

} // namespace troupe::security
