// Reads certificates and private keys.
#pragma once

#include "runtime/base/error.hpp"

#include <memory>
#include <string>
#include <vector>

#include <openssl/types.h>

namespace troupe::net {

struct key_store {
  std::vector<std::shared_ptr<X509>> certificates; ///< the key's certificate comes first
  std::shared_ptr<EVP_PKEY> key;                   ///< null if there is none, or it is encrypted
};

bool is_pem_text(const std::string& source);

/// `source` is the path of a PEM file, or PEM text. The error's detail is only the cause.
result<key_store> read_key_store(const std::string& source);

} // namespace troupe::net
