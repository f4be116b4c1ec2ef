find_package(nlohmann_json REQUIRED)
troupe_library(runtime/worker DEPENDS runtime/base runtime/client LINK nlohmann_json::nlohmann_json)
