troupe_library(actors/mirror
  DEPENDS actors/interface actors/remote actors/scheduler actors/supervision runtime/base runtime/client runtime/metadata runtime/mirror
          runtime/security runtime/wire
  LINK spdlog::spdlog)
