troupe_library(actors/kafka
  DEPENDS actors/interface runtime/base runtime/record runtime/wire runtime/metadata runtime/coordinator runtime/metrics
  LINK CAF::io spdlog::spdlog)
