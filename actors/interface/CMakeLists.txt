troupe_library(actors/interface
  DEPENDS runtime/security actors/scheduler actors/supervision runtime/base runtime/memory runtime/net runtime/record runtime/raft runtime/metadata runtime/coordinator runtime/share
  LINK CAF::core)
