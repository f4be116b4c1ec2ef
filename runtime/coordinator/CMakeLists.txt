troupe_library(runtime/coordinator
  DEPENDS runtime/base runtime/record)
