find_package(OpenSSL REQUIRED)
troupe_library(runtime/security
  DEPENDS runtime/base
  LINK OpenSSL::Crypto)
