troupe_library(actors/builtin DEPENDS actors/worker config runtime/base runtime/metadata LINK re2)
