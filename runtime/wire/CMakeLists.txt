find_package(nlohmann_json REQUIRED)
troupe_library(runtime/wire
  DEPENDS runtime/base
  LINK nlohmann_json::nlohmann_json)
