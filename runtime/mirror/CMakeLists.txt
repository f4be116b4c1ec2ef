find_package(nlohmann_json REQUIRED)
troupe_library(runtime/mirror
  DEPENDS runtime/base runtime/client runtime/metadata runtime/metrics runtime/record runtime/replication runtime/security runtime/wire
          runtime/worker
  LINK nlohmann_json::nlohmann_json)
