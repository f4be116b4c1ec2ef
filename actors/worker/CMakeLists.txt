troupe_library(actors/worker
  DEPENDS actors/client actors/interface actors/remote actors/scheduler actors/supervision runtime/base runtime/client runtime/metadata runtime/record
          runtime/wire runtime/worker
  LINK spdlog::spdlog)
