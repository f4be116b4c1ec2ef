troupe_library(runtime/monitoring DEPENDS runtime/base runtime/client runtime/metadata runtime/metrics runtime/wire runtime/worker)
