troupe_library(runtime/wire
  DEPENDS runtime/base)
