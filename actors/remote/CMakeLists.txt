troupe_library(actors/remote
  DEPENDS actors/interface runtime/base runtime/record runtime/wire runtime/metadata
  LINK CAF::io spdlog::spdlog)
