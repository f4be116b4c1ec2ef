troupe_library(actors/remote
  DEPENDS actors/interface actors/scheduler actors/supervision runtime/client runtime/security runtime/base runtime/net runtime/record runtime/wire runtime/metadata
  LINK CAF::io spdlog::spdlog)
