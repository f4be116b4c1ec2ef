troupe_library(runtime/storage DEPENDS runtime/directories runtime/base runtime/record)
