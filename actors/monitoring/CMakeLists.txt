troupe_library(actors/monitoring
  DEPENDS actors/interface actors/remote actors/supervision actors/worker runtime/base runtime/metrics runtime/monitoring
  LINK spdlog::spdlog)
