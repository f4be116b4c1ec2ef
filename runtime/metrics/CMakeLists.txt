troupe_library(runtime/metrics
  DEPENDS runtime/base)
