troupe_test(raft OPTIMIZE SOURCES codec.cpp core.cpp log.cpp members.cpp random_runs.cpp scenarios.cpp
          cluster.cpp scenario_player.cpp
  ROOMS runtime/raft)

add_test(NAME raft/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(raft/mutants-apply PROPERTIES LABELS runtime)
