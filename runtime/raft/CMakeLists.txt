troupe_library(runtime/raft
  DEPENDS runtime/base)
