troupe_test(replication OPTIMIZE
  SOURCES follower_core.cpp leader_core.cpp leader_followers.cpp leader_in_sync.cpp offset_heap.cpp refused_producers.cpp replica_messages.cpp
    repair_core.cpp token_bucket.cpp
    replica_runs.cpp
          model_controller.cpp replica_checks.cpp replica_cluster.cpp
  ROOMS runtime/replication)

add_test(NAME replication/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(replication/mutants-apply PROPERTIES LABELS runtime)
