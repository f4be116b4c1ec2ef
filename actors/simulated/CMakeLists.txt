troupe_library(actors/simulated
  DEPENDS actors/interface runtime/base runtime/replication)
