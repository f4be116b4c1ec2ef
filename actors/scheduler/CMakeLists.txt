troupe_library(actors/scheduler
  DEPENDS runtime/net
  LINK CAF::core)
