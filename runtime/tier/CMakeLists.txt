troupe_library(runtime/tier
  DEPENDS runtime/base runtime/metadata runtime/metrics runtime/object_store runtime/record runtime/storage runtime/wire)
