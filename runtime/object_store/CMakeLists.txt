troupe_library(runtime/object_store
  DEPENDS runtime/base runtime/net runtime/security runtime/storage)
