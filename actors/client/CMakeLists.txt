troupe_library(actors/client
  DEPENDS actors/interface actors/remote actors/scheduler actors/supervision runtime/base runtime/client runtime/metadata
          runtime/record runtime/wire
  LINK spdlog::spdlog)
