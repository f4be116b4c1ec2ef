find_package(nlohmann_json REQUIRED)
troupe_library(runtime/schema
  DEPENDS runtime/base
  LINK nlohmann_json::nlohmann_json re2)
