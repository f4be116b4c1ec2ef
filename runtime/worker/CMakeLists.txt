find_package(nlohmann_json REQUIRED)
troupe_library(runtime/worker DEPENDS runtime/base runtime/client runtime/wire runtime/record LINK nlohmann_json::nlohmann_json)
