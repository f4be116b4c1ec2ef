troupe_library(actors/partition
  SOURCES append_forwarder.cpp append_validation.cpp cache_budget.cpp consumer_reads.cpp disk.cpp flusher.cpp
          follower_feed.cpp follower_role.cpp late_answer.cpp leader_appends.cpp leader_role.cpp local_replica.cpp
          log_cleaner.cpp log_truncation.cpp max_timestamp_search.cpp offset_lookup.cpp partition.cpp
          partition_manager.cpp partition_manager_peers.cpp proposal_desk.cpp reader.cpp reader_keeper.cpp
          replica_read.cpp replicated_batches.cpp segment_repair.cpp storage_metrics.cpp
  DEPENDS actors/interface actors/supervision actors/scheduler runtime/base runtime/record runtime/replication runtime/storage runtime/metadata runtime/metrics
  LINK spdlog::spdlog)
