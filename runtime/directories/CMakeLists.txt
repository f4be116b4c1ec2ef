troupe_library(runtime/directories DEPENDS runtime/base)
