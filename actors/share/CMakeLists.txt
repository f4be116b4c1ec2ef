troupe_library(actors/share
  DEPENDS actors/coordinator actors/interface actors/scheduler actors/supervision runtime/base runtime/coordinator runtime/metadata runtime/metrics runtime/share
  LINK CAF::core spdlog::spdlog)
