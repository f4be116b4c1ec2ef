target_sources(simulation-cluster PRIVATE queue_checker.cpp queue_clients.cpp queue_workload.cpp)

add_test(NAME simulation_queues/seeds COMMAND simulation-cluster --queues --seeds 1-30 --seconds 30)
add_test(NAME simulation_queues/same-seed-same-run COMMAND simulation-cluster --queues --seeds 1-2 --seconds 15 --twice)
add_test(NAME simulation_queues/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation_queues/seeds simulation_queues/same-seed-same-run simulation_queues/mutants-apply
  PROPERTIES LABELS actors TIMEOUT 600)
