troupe_test(coordinators SOURCES ../replicas/replica_workshop.cpp ../replicas/workshop_clients.cpp
  ROOMS actors/controller actors/coordinator actors/partition actors/simulated actors/interface runtime/coordinator runtime/simulated
        runtime/metadata runtime/base
  LINK spdlog::spdlog)
