troupe_test(replicas SOURCES compaction.cpp former_replicas.cpp late_appends.cpp log_starts.cpp readers.cpp replicas.cpp rot.cpp storms.cpp throttles.cpp
          unclean_elections.cpp
          replica_workshop.cpp workshop_clients.cpp
  ROOMS actors/partition actors/simulated actors/interface runtime/simulated runtime/metadata runtime/base
  LINK spdlog::spdlog)
