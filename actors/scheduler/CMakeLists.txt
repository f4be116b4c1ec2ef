troupe_library(actors/scheduler
  LINK CAF::core)
