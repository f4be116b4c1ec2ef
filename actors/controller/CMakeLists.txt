troupe_library(actors/controller
  DEPENDS actors/interface actors/scheduler runtime/base runtime/raft runtime/metadata runtime/metrics runtime/storage
  LINK spdlog::spdlog)
