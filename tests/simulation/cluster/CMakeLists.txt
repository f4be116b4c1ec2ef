find_package(CLI11 REQUIRED)
add_executable(simulation-cluster
  admin.cpp auditor.cpp blocking_jobs.cpp client.cpp consumer.cpp faults.cpp janitor.cpp main.cpp member.cpp observer.cpp peer_words.cpp plan.cpp
  producer.cpp site.cpp stage.cpp stored.cpp synced_logs.cpp tail_reader.cpp world.cpp
  healing/changing_nodes.cpp healing/damaged_data.cpp healing/healing_run.cpp healing/lasting_fault.cpp healing/operator_client.cpp
  healing/sick_nodes.cpp)
# Apart, so that tests can show each of them a bad history.
add_library(simulation-cluster-checkers STATIC
  checkers/agreement.cpp checkers/availability.cpp checkers/divergence.cpp checkers/durable.cpp checkers/epoch_ends.cpp checkers/followers.cpp
  checkers/leaders.cpp checkers/liveness.cpp checkers/minimum.cpp checkers/partitions.cpp checkers/realtime.cpp checkers/retention.cpp
  checkers/stability.cpp checkers/terms.cpp checkers/views.cpp)
target_link_libraries(simulation-cluster-checkers PUBLIC simulation-parts)
target_link_libraries(simulation-cluster PRIVATE simulation-cluster-checkers troupe_actors_simulated)
foreach(target simulation-cluster simulation-cluster-checkers)
  troupe_group_sources(${target})
  troupe_precompile(${target} optimized)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
endforeach()
add_test(NAME simulation_cluster/seeds COMMAND simulation-cluster --seeds 1-100 --seconds 60)
add_test(NAME simulation_cluster/thirty-brokers COMMAND simulation-cluster --brokers 30 --seeds 1-2 --seconds 15 --timeout 500)
add_test(NAME simulation_cluster/little-memory COMMAND simulation-cluster --memory 30000 --seeds 1-10 --seconds 20)
add_test(NAME simulation_healing/seeds COMMAND simulation-cluster --healing --seeds 1-15 --seconds 20)
add_test(NAME simulation_healing/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/healing/mutants.sh --check)
add_test(NAME simulation_cluster/same-seed-same-run COMMAND simulation-cluster --seeds 1-5 --twice)
add_test(NAME simulation_cluster/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation_cluster/seeds simulation_cluster/same-seed-same-run simulation_cluster/mutants-apply
  simulation_cluster/thirty-brokers simulation_cluster/little-memory simulation_healing/seeds simulation_healing/mutants-apply
  PROPERTIES LABELS actors TIMEOUT 600)
