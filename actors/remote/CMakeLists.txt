troupe_library(actors/remote
  DEPENDS actors/interface runtime/base runtime/net runtime/security runtime/record runtime/wire runtime/metadata
  LINK CAF::io spdlog::spdlog)
