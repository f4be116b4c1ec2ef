troupe_library(actors/tier
  DEPENDS actors/interface actors/scheduler actors/storage runtime/base runtime/memory runtime/metadata runtime/metrics runtime/object_store runtime/tier
  LINK spdlog::spdlog)
