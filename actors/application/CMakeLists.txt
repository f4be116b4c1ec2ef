troupe_library(actors/application
  DEPENDS actors/admin_client actors/client actors/interface actors/remote actors/scheduler actors/supervision actors/worker runtime/base
          runtime/client runtime/metadata runtime/security runtime/topology runtime/wire runtime/worker
  LINK spdlog::spdlog)
