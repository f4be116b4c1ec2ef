troupe_library(actors/security
  DEPENDS runtime/base runtime/metadata runtime/net runtime/security config
  LINK CAF::core spdlog::spdlog)
