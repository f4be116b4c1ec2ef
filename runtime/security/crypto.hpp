// Base64, random bytes and the SCRAM key derivations (RFC 5802), on OpenSSL. Strings hold raw bytes.
#pragma once

#include "runtime/metadata/security_types.hpp"
#include <troupe/client_security.hpp>

namespace troupe::security {

using metadata::scram_credential;
using metadata::scram_hash;

/// Kafka's range.
constexpr std::int32_t scram_iterations_min = 4'096;
constexpr std::int32_t scram_iterations_max = 16'384;
constexpr std::size_t scram_salt_bytes = 24;
constexpr std::size_t scram_nonce_length = 32;

constexpr scram_hash hash_of(sasl_mechanism mechanism) {
  return mechanism == sasl_mechanism::scram_sha_512 ? scram_hash::sha_512 : scram_hash::sha_256;
}
constexpr sasl_mechanism mechanism_of(scram_hash hash) {
  return hash == scram_hash::sha_512 ? sasl_mechanism::scram_sha_512 : sasl_mechanism::scram_sha_256;
}
constexpr std::size_t digest_bytes(scram_hash hash) { return hash == scram_hash::sha_512 ? 64 : 32; }

std::string to_base64(std::string_view data);
/// Accepts the standard and the URL-safe alphabet, with or without padding.
std::optional<std::string> from_base64(std::string_view text);

/// Maps 5 bits of each byte to a lower-case letter or digit.
std::string to_alphanumeric(std::string data);
/// Unpredictable letters and digits.
std::string random_text(std::size_t length);
/// Takes the same time wherever the arguments differ.
bool equal_in_constant_time(std::string_view a, std::string_view b);

std::string digest(scram_hash hash, std::string_view data);
std::string hmac(scram_hash hash, std::string_view key, std::string_view data);

std::string salted_password(scram_hash hash, std::string_view password, std::string_view salt, std::int32_t iterations);
scram_credential make_verifier(scram_hash hash, std::string_view salted, std::string salt, std::int32_t iterations);
/// With a random salt.
scram_credential make_credential(scram_hash hash, std::string_view password);
std::string client_proof(scram_hash hash, std::string_view salted, std::string_view transcript);
bool is_valid_proof(scram_hash hash, const scram_credential& verifier, std::string proof, std::string_view transcript);

} // namespace troupe::security
