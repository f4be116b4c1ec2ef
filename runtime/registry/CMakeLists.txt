find_package(OpenSSL REQUIRED)
find_package(nlohmann_json REQUIRED)
troupe_library(runtime/registry
  DEPENDS runtime/base runtime/coordinator runtime/metadata runtime/record runtime/schema
  LINK OpenSSL::Crypto nlohmann_json::nlohmann_json)
