troupe_library(actors/registry_listener
  DEPENDS actors/admin actors/http actors/interface actors/registry actors/security config runtime/base runtime/metadata runtime/net
          runtime/registry runtime/security
  LINK spdlog::spdlog)
