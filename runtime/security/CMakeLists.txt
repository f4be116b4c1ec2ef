find_package(OpenSSL REQUIRED)
find_library(CURL_LIBRARY curl REQUIRED)
find_library(JWT_LIBRARY jwt REQUIRED)
find_library(RE2_LIBRARY re2 REQUIRED)
troupe_library(runtime/security
  DEPENDS runtime/base runtime/metadata
  LINK OpenSSL::Crypto ${CURL_LIBRARY} ${JWT_LIBRARY} ${RE2_LIBRARY})
