troupe_library(runtime/monitoring DEPENDS runtime/base runtime/metadata runtime/metrics runtime/wire runtime/worker)
