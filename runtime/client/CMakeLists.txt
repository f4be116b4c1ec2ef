troupe_library(runtime/client
  DEPENDS runtime/base runtime/metadata runtime/record runtime/wire)
