troupe_library(runtime/simulated
  DEPENDS runtime/base runtime/storage)
