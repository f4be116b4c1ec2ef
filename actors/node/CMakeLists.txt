find_package(nlohmann_json REQUIRED)
troupe_limit_groups(10)
troupe_library(actors/node
  DEPENDS runtime/mirror runtime/directories runtime/memory runtime/security actors/security actors/admin actors/admin_client actors/operations actors/broker actors/controller actors/coordinator actors/http_listener actors/interface actors/kafka actors/partition actors/peer actors/registry actors/registry_listener actors/remote actors/scheduler actors/storage actors/supervision config runtime/base runtime/net runtime/metadata runtime/metrics runtime/raft
          runtime/recovery runtime/storage runtime/worker actors/worker actors/builtin actors/monitoring runtime/monitoring actors/tier runtime/object_store runtime/tier
  LINK CAF::core spdlog::spdlog nlohmann_json::nlohmann_json)
target_compile_definitions(troupe_actors_node PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")
