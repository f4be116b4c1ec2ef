// Turns the trust stores and key stores that Kafka clients are configured with into PEM.
#pragma once

#include "runtime/security/certificates.hpp"

namespace troupe::security {

/// The certificate chain and the decrypted private key of a PEM, PKCS #12 or JKS store. Either may be empty.
result<key_pair> open_key_store(std::string_view content, std::string password, std::string key_password = {});

/// The certificates of such a store. It is an error if there are none.
result<std::string> open_trust_store(std::string_view content, std::string password);

/// The certificates that OpenSSL would find in the directory: those in files named by `openssl rehash`.
result<std::string> read_trust_directory(const std::string& path);

} // namespace troupe::security
