troupe_library(actors/testing
  DEPENDS runtime/worker actors/admin_client actors/application actors/builtin actors/remote runtime/wire
          actors/simulated actors/interface actors/node config runtime/base runtime/record runtime/simulated
          actors/http actors/worker runtime/metrics runtime/registry runtime/topology
  LINK spdlog::spdlog)
