find_package(nlohmann_json REQUIRED)
troupe_library(actors/http_listener
  DEPENDS actors/admin actors/application actors/client actors/http actors/interface actors/operations actors/remote actors/scheduler
          actors/security actors/supervision actors/worker config runtime/base runtime/client runtime/metadata runtime/metrics runtime/net
          runtime/record runtime/schema runtime/schema_client runtime/security runtime/wire runtime/worker
  LINK spdlog::spdlog nlohmann_json::nlohmann_json)
