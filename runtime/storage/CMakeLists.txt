troupe_library(runtime/storage DEPENDS runtime/base runtime/record)
