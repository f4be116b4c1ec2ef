add_library(simulation-links OBJECT
  link_audit.cpp link_checker.cpp link_clients.cpp link_driver.cpp link_faults.cpp link_operator.cpp link_plan.cpp link_run.cpp
  link_workload.cpp log_copy.cpp)
target_link_libraries(simulation-links PRIVATE simulation-cluster-checkers troupe_actors_simulated)
troupe_group_sources(simulation-links)
troupe_precompile(simulation-links optimized)
target_compile_options(simulation-links PRIVATE $<$<CONFIG:Release>:-O1>)
target_link_libraries(simulation-cluster PRIVATE simulation-links)

add_test(NAME simulation_links/seeds COMMAND simulation-cluster --links --seeds 1-20 --seconds 10)
add_test(NAME simulation_links/same-seed-same-run COMMAND simulation-cluster --links --seeds 1-2 --seconds 5 --twice)
add_test(NAME simulation_links/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation_links/seeds simulation_links/same-seed-same-run simulation_links/mutants-apply
  PROPERTIES LABELS actors TIMEOUT 600)
