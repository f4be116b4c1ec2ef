troupe_library(runtime/share
  DEPENDS runtime/base runtime/record runtime/coordinator runtime/metadata)
