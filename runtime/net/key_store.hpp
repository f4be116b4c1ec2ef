// Reads certificates and private keys from PEM, DER, PKCS #12 and JKS.
#pragma once

#include <troupe/error.hpp>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

namespace troupe::net {

using certificate_list = std::vector<std::shared_ptr<X509>>;

struct key_store {
  certificate_list certificates; ///< with a key: its certificate, followed by its chain
  std::shared_ptr<EVP_PKEY> key; ///< null if there is none, or it cannot be decrypted
  /// What Java trusts of this store. In PKCS #12 and JKS, that leaves out the authorities in a key's chain.
  certificate_list trusted = {};
  certificate_list all = {};   ///< for PKCS #12, with those; otherwise the same
  bool has_locked_key = false; ///< there is a key, but it is damaged or no password opens it
};

struct store_passwords {
  std::string store{};
  std::string key{}; ///< tried before `store` for a private key
};

bool is_pem_text(const std::string& source);

/// Recognizes the format by content. The error's detail is only the cause.
result<key_store> parse_key_store(std::string_view content, const store_passwords& passwords);

/// `source` is the path of a store, or PEM text. The error's detail is only the cause.
result<key_store> read_key_store(const std::string& source, const store_passwords& passwords = {});

} // namespace troupe::net
