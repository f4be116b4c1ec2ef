troupe_library(actors/testing
  DEPENDS actors/simulated actors/interface actors/node config runtime/base runtime/record runtime/simulated
  LINK spdlog::spdlog)
