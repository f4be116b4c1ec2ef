troupe_library(actors/storage
  DEPENDS actors/interface actors/scheduler actors/supervision runtime/base runtime/metadata runtime/metrics runtime/record
          runtime/replication runtime/storage
  LINK spdlog::spdlog)
