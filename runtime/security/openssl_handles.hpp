// Owning pointers and conversions for OpenSSL's C interface.
#pragma once

#include <troupe/error.hpp>

#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace troupe::security {

template <auto Free>
struct freed_by {
  template <class T>
  void operator()(T* object) const noexcept {
    Free(object);
  }
};
using key_ptr = std::unique_ptr<EVP_PKEY, freed_by<EVP_PKEY_free>>;
using certificate_ptr = std::unique_ptr<X509, freed_by<X509_free>>;
using memory_ptr = std::unique_ptr<BIO, freed_by<BIO_free>>;
using number_ptr = std::unique_ptr<BIGNUM, freed_by<BN_free>>;
using extension_ptr = std::unique_ptr<X509_EXTENSION, freed_by<X509_EXTENSION_free>>;
using general_names_ptr = std::unique_ptr<GENERAL_NAMES, freed_by<GENERAL_NAMES_free>>;

inline std::unexpected<error> openssl_failed(const std::string& what) {
  auto code = ERR_get_error();
  auto* why = ERR_reason_error_string(code);
  ERR_clear_error();
  return fail(errc::io_error, what + ": " + (why ? why : "unknown OpenSSL error"));
}

inline std::string text_in(BIO* memory) {
  char* data = nullptr;
  auto size = BIO_get_mem_data(memory, &data);
  return {data, static_cast<std::size_t>(size)};
}

inline const unsigned char* input_bytes(std::string_view data) {
  return reinterpret_cast<const unsigned char*>(data.empty() ? "" : data.data());
}

inline int input_size(std::string_view data) { return static_cast<int>(data.size()); }

/// Reads from `data`, which must outlive the result.
inline memory_ptr reader_of(std::string_view data) {
  return memory_ptr{BIO_new_mem_buf(input_bytes(data), input_size(data))};
}

} // namespace troupe::security
