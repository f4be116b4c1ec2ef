troupe_library(runtime/replication
  DEPENDS runtime/base)
