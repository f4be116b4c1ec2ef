troupe_library(runtime/simulated
  DEPENDS runtime/base runtime/object_store runtime/storage)
