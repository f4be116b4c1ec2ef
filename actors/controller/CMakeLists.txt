troupe_library(actors/controller
  DEPENDS actors/interface runtime/base runtime/raft runtime/metadata runtime/metrics runtime/storage
  LINK spdlog::spdlog)
