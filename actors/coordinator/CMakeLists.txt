troupe_library(actors/coordinator
  SOURCES coordinator_host.cpp coordinator_metrics.cpp group_coordinator.cpp group_listing.cpp shard_log.cpp
  DEPENDS actors/interface actors/supervision runtime/base runtime/record runtime/coordinator runtime/metadata runtime/metrics
  LINK CAF::core spdlog::spdlog)
