troupe_library(runtime/topology DEPENDS runtime/base runtime/metadata runtime/worker)
