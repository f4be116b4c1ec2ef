target_sources(simulation-cluster PRIVATE caching_workload.cpp)
target_sources(simulation-cluster-checkers PRIVATE window_checker.cpp)

add_test(NAME simulation_caching/seeds COMMAND simulation-cluster --caching --seeds 1-45 --seconds 30)
add_test(NAME simulation_caching/same-seed-same-run COMMAND simulation-cluster --caching --seeds 1-3 --seconds 15 --twice)
add_test(NAME simulation_caching/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation_caching/seeds simulation_caching/same-seed-same-run simulation_caching/mutants-apply
  PROPERTIES LABELS actors TIMEOUT 600)
