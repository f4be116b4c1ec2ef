troupe_library(actors/broker
  SOURCES broker.cpp
  DEPENDS actors/controller actors/coordinator actors/interface actors/kafka actors/partition actors/supervision runtime/base
          runtime/storage
  LINK CAF::io spdlog::spdlog)
