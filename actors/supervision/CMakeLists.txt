troupe_library(actors/supervision
  DEPENDS actors/scheduler runtime/base
  LINK CAF::core spdlog::spdlog)
