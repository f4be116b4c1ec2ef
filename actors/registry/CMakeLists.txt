troupe_library(actors/registry
  DEPENDS actors/coordinator actors/http actors/interface actors/scheduler actors/security actors/supervision runtime/base runtime/metadata
          runtime/metrics runtime/registry runtime/security
  LINK CAF::core spdlog::spdlog)
