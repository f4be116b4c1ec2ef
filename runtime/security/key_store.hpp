// Reads the trust stores and key stores that Kafka clients are configured with.
#pragma once

#include "runtime/security/certificates.hpp"

namespace troupe::security {

/// The certificates and the decrypted private key of a PEM or PKCS #12 store, as PEM. Either may be empty.
result<key_pair> open_key_store(std::string_view content, std::string password);

} // namespace troupe::security
