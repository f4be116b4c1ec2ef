troupe_library(actors/supervision
  SOURCES stable_address.cpp supervision_log.cpp supervisor.cpp
  DEPENDS runtime/base
  LINK CAF::core spdlog::spdlog)
