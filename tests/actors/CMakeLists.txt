troupe_test(actors SOURCES cache_budget.cpp disk.cpp fetch_sessions.cpp outbox.cpp partition.cpp
          partition_batches.cpp partition_deletions.cpp partition_manager.cpp partition_reads.cpp reader_keeper.cpp session.cpp
          threaded_disk.cpp
  ROOMS actors/kafka actors/partition actors/interface runtime/simulated runtime/wire runtime/base)
