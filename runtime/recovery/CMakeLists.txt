troupe_library(runtime/recovery
  DEPENDS runtime/base runtime/metadata runtime/raft runtime/storage)
