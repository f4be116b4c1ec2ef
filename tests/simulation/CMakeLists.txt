find_package(CLI11 REQUIRED)
# What the simulation of a cluster uses as well.
add_library(simulation-parts STATIC
  command_line.cpp history.cpp judge.cpp ledger.cpp reading.cpp runner.cpp session_host.cpp wire_client.cpp
  checkers/content.cpp checkers/damage.cpp checkers/duplicates.cpp checkers/log_start.cpp checkers/loss.cpp checkers/offsets.cpp
  checkers/order.cpp checkers/producer_ids.cpp checkers/skips.cpp checkers/times.cpp checkers/topics.cpp checkers/watermark.cpp)
target_link_libraries(simulation-parts PUBLIC CLI11::CLI11 troupe_actors_node troupe_actors_testing troupe_runtime_simulated)
add_executable(simulation
  admin.cpp auditor.cpp client.cpp consumer.cpp faults.cpp janitor.cpp journal_rot.cpp main.cpp node_host.cpp plan.cpp producer.cpp
  reading_session.cpp world.cpp)
target_link_libraries(simulation PRIVATE simulation-parts)
foreach(target simulation simulation-parts)
  troupe_group_sources(${target})
  troupe_precompile(${target} optimized)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
endforeach()
add_test(NAME simulation/seeds COMMAND simulation --seeds 1-1000)
add_test(NAME simulation/same-seed-same-run COMMAND simulation --seeds 1-20 --twice)
add_test(NAME simulation/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation/seeds simulation/same-seed-same-run simulation/mutants-apply PROPERTIES LABELS actors TIMEOUT 600)
troupe_add_subdirectories()
