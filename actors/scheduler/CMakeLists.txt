troupe_library(actors/scheduler
  DEPENDS actors/interface runtime/net
  LINK CAF::core)
