#include "runtime/security/crypto.hpp"

#include "runtime/security/openssl_handles.hpp"
#include <troupe/check.hpp>

#include <algorithm>

#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace troupe::security {

namespace {

const EVP_MD* algorithm_of(scram_hash hash) { return hash == scram_hash::sha_512 ? EVP_sha512() : EVP_sha256(); }

unsigned char* output_bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string exclusive_or(std::string a, std::string_view b) {
  for (std::size_t i = 0; i < std::min(a.size(), b.size()); ++i)
    a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

} // namespace

std::string to_base64(std::string_view data) {
  std::string text((data.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(output_bytes(text), input_bytes(data), input_size(data));
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string padded{text.substr(0, text.find_last_not_of('=') + 1)};
  std::replace(padded.begin(), padded.end(), '-', '+');
  std::replace(padded.begin(), padded.end(), '_', '/');
  if (padded.size() % 4 == 1 || padded.find_first_not_of(digits) != std::string::npos)
    return std::nullopt;
  auto size = padded.size() * 3 / 4;
  padded.resize((padded.size() + 3) / 4 * 4, '=');
  std::string data(padded.size(), '\0');
  EVP_DecodeBlock(output_bytes(data), input_bytes(padded), input_size(padded));
  data.resize(size);
  return data;
}

std::string to_alphanumeric(std::string data) {
  constexpr std::string_view alphabet = "abcdefghijklmnopqrstuvwxyz234567";
  for (auto& c : data)
    c = alphabet[static_cast<unsigned char>(c) % alphabet.size()];
  return data;
}

std::string random_text(std::size_t length) {
  std::string data(length, '\0');
  CHECK(RAND_bytes(output_bytes(data), input_size(data)) == 1, "OpenSSL has no random bytes");
  return to_alphanumeric(std::move(data));
}

bool equal_in_constant_time(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string digest(scram_hash hash, std::string_view data) {
  std::string out(digest_bytes(hash), '\0');
  CHECK(EVP_Digest(data.data(), data.size(), output_bytes(out), nullptr, algorithm_of(hash), nullptr) == 1);
  return out;
}

std::string hmac(scram_hash hash, std::string_view key, std::string_view data) {
  std::string out(digest_bytes(hash), '\0');
  auto* done = HMAC(algorithm_of(hash), input_bytes(key), input_size(key), input_bytes(data), data.size(),
                    output_bytes(out), nullptr);
  CHECK(done != nullptr);
  return out;
}

std::string salted_password(scram_hash hash, std::string_view password, std::string_view salt,
                            std::int32_t iterations) {
  std::string out(digest_bytes(hash), '\0');
  auto done = PKCS5_PBKDF2_HMAC(password.data(), input_size(password), input_bytes(salt), input_size(salt), iterations,
                                algorithm_of(hash), input_size(out), output_bytes(out));
  CHECK(done == 1);
  return out;
}

scram_credential make_verifier(scram_hash hash, std::string_view salted, std::string salt, std::int32_t iterations) {
  return {std::move(salt), digest(hash, hmac(hash, salted, "Client Key")), hmac(hash, salted, "Server Key"),
          iterations};
}

scram_credential make_credential(scram_hash hash, std::string_view password) {
  auto salt = random_text(scram_salt_bytes);
  return make_verifier(hash, salted_password(hash, password, salt, scram_iterations_min), salt, scram_iterations_min);
}

std::string client_proof(scram_hash hash, std::string_view salted, std::string_view transcript) {
  auto client_key = hmac(hash, salted, "Client Key");
  return exclusive_or(client_key, hmac(hash, digest(hash, client_key), transcript));
}

bool is_valid_proof(scram_hash hash, const scram_credential& verifier, std::string proof, std::string_view transcript) {
  auto client_key = exclusive_or(std::move(proof), hmac(hash, verifier.stored_key, transcript));
  return equal_in_constant_time(digest(hash, client_key), verifier.stored_key);
}

} // namespace troupe::security
