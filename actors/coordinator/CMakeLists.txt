troupe_library(actors/coordinator
  DEPENDS actors/interface actors/scheduler actors/supervision runtime/base runtime/record runtime/coordinator runtime/metadata runtime/metrics
  LINK CAF::core spdlog::spdlog)
