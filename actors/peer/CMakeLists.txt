find_package(OpenSSL REQUIRED)
troupe_library(actors/peer
  DEPENDS actors/interface actors/scheduler actors/supervision runtime/base runtime/net runtime/replication runtime/security runtime/metrics runtime/wire
  LINK CAF::core OpenSSL::SSL spdlog::spdlog)
