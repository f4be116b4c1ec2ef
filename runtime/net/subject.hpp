// The subject of a certificate as text. RFC 2253 leaves choices open, and Java and OpenSSL make different ones.
#pragma once

#include <string>

#include <openssl/types.h>

namespace troupe::net {

struct subject_names {
  std::string java;    ///< as X500Principal.getName() writes it, and so Kafka: "CN=a\=b,2.5.4.5=#130131"
  std::string openssl; ///< as release 0.2 wrote it: "CN=a=b,serialNumber=1"
};

subject_names names_of(const X509_NAME* subject);

} // namespace troupe::net
