troupe_library(actors/broker
  DEPENDS actors/controller actors/coordinator actors/interface actors/kafka actors/mirror actors/partition actors/share actors/storage actors/supervision actors/tier runtime/base
          runtime/storage
  LINK CAF::core spdlog::spdlog)
