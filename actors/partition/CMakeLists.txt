troupe_library(actors/partition
  DEPENDS runtime/directories actors/interface actors/storage actors/supervision actors/scheduler runtime/base runtime/record runtime/replication runtime/storage runtime/metadata runtime/metrics
  LINK spdlog::spdlog)
