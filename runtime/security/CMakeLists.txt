find_package(OpenSSL REQUIRED)
find_library(CURL_LIBRARY curl REQUIRED)
find_path(CPP_JWT_INCLUDE_DIR jwt/algorithm.hpp REQUIRED)
find_library(RE2_LIBRARY re2 REQUIRED)
troupe_library(runtime/security
  DEPENDS runtime/base runtime/metadata runtime/net runtime/wire
  LINK OpenSSL::Crypto OpenSSL::SSL ${CURL_LIBRARY} ${RE2_LIBRARY})
target_include_directories(troupe_runtime_security SYSTEM PRIVATE ${CPP_JWT_INCLUDE_DIR})
