troupe_library(runtime/memory
  DEPENDS runtime/base)
