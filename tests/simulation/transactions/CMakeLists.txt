target_sources(simulation-cluster PRIVATE committed_reader.cpp sequential_client.cpp transactional_producer.cpp workload.cpp)
target_sources(simulation-cluster-checkers PRIVATE transaction_checker.cpp)

add_test(NAME simulation_transactions/seeds COMMAND simulation-cluster --transactions --seeds 1-40 --seconds 40)
add_test(NAME simulation_transactions/same-seed-same-run COMMAND simulation-cluster --transactions --seeds 1-2 --seconds 20 --twice)
add_test(NAME simulation_transactions/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation_transactions/seeds simulation_transactions/same-seed-same-run simulation_transactions/mutants-apply
  PROPERTIES LABELS actors TIMEOUT 600)
