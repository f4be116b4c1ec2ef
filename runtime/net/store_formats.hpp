// The binary formats behind parse_key_store(). An error's detail is only the cause.
#pragma once

#include "runtime/net/key_store.hpp"

namespace troupe::net {

constexpr std::string_view jks_magic = "\xfe\xed\xfe\xed";

result<key_store> parse_jks(std::string_view content, const store_passwords& passwords);
result<key_store> parse_pkcs12(std::string_view content, const store_passwords& passwords);

/// Calls one of OpenSSL's d2i functions. Null if the data is not of that type.
template <class Object>
std::shared_ptr<Object> from_der(std::string_view data, Object* (*decode)(Object**, const unsigned char**, long),
                                 void (*release)(Object*)) {
  const auto* begin = reinterpret_cast<const unsigned char*>(data.data());
  return {decode(nullptr, &begin, static_cast<long>(data.size())), release};
}

} // namespace troupe::net
