find_package(nlohmann_json REQUIRED)
troupe_library(runtime/links DEPENDS runtime/base runtime/metadata runtime/mirror runtime/wire LINK nlohmann_json::nlohmann_json)
