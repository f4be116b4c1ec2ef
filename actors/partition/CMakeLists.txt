troupe_library(actors/partition
  DEPENDS runtime/directories actors/interface actors/storage actors/tier actors/supervision actors/scheduler runtime/base runtime/record runtime/registry runtime/replication runtime/storage runtime/metadata runtime/metrics runtime/tier
  LINK spdlog::spdlog)
