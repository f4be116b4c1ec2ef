target_sources(simulation-cluster PRIVATE tiering_run.cpp tiering_workload.cpp)
target_sources(simulation-cluster-checkers PRIVATE local_log_checker.cpp store_checker.cpp stored_records.cpp)

add_test(NAME simulation_tiering/seeds COMMAND simulation-cluster --tiering --seeds 1-40 --seconds 30)
add_test(NAME simulation_tiering/same-seed-same-run COMMAND simulation-cluster --tiering --seeds 1-4 --seconds 15 --twice)
add_test(NAME simulation_tiering/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation_tiering/seeds simulation_tiering/same-seed-same-run simulation_tiering/mutants-apply
  PROPERTIES LABELS actors TIMEOUT 600)
