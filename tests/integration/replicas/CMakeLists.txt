troupe_test(replicas SLOW storms
  ROOMS actors/partition actors/simulated actors/interface runtime/simulated runtime/metadata runtime/base
  LINK spdlog::spdlog)
