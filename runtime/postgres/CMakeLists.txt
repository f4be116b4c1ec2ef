troupe_library(runtime/postgres DEPENDS runtime/base runtime/schema)
