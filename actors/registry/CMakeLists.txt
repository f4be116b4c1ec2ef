troupe_library(actors/registry
  DEPENDS actors/coordinator actors/http actors/interface actors/scheduler actors/security actors/supervision actors/tier runtime/base
          runtime/metadata runtime/metrics runtime/registry runtime/security runtime/tier
  LINK CAF::core spdlog::spdlog)
