troupe_test(storage-log OPTIMIZE
  SOURCES producer_state.cpp epoch_cache.cpp journal_replay.cpp partition_log.cpp partition_log_flush.cpp
          partition_log_cut.cpp partition_log_removal.cpp node_workload.cpp segment_damage.cpp straight_writes.cpp
          data_directory.cpp small_node.cpp compaction.cpp compaction_crashes.cpp
          partition_log_compaction.cpp
  ROOMS runtime/storage runtime/simulated)
