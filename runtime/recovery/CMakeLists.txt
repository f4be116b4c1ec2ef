troupe_library(runtime/recovery
  DEPENDS runtime/directories runtime/base runtime/metadata runtime/raft runtime/storage)
