troupe_library(actors/supervision
  DEPENDS runtime/base
  LINK CAF::core spdlog::spdlog)
