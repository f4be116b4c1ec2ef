find_package(CLI11 REQUIRED)
# The seed runner, and the checkers of what clients see. The harness is in cluster/.
add_library(simulation-parts STATIC
  command_line.cpp history.cpp journal_rot.cpp judge.cpp ledger.cpp reading.cpp reading_session.cpp
  runner.cpp session_host.cpp wire_client.cpp
  checkers/content.cpp checkers/damage.cpp checkers/duplicates.cpp checkers/log_start.cpp checkers/loss.cpp checkers/offsets.cpp
  checkers/order.cpp checkers/producer_ids.cpp checkers/skips.cpp checkers/times.cpp checkers/topics.cpp checkers/watermark.cpp)
target_link_libraries(simulation-parts PUBLIC CLI11::CLI11 troupe_actors_node troupe_actors_testing troupe_runtime_simulated)
troupe_group_sources(simulation-parts)
troupe_precompile(simulation-parts optimized)
target_compile_options(simulation-parts PRIVATE $<$<CONFIG:Release>:-O1>)
add_test(NAME simulation/seeds COMMAND simulation-cluster --standalone --seconds 20 --seeds 1-150)
add_test(NAME simulation/more-seeds COMMAND simulation-cluster --standalone --seconds 20 --seeds 151-1000)
add_test(NAME simulation/same-seed-same-run COMMAND simulation-cluster --standalone --seconds 20 --seeds 1-20 --twice)
add_test(NAME simulation/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(simulation/seeds simulation/more-seeds simulation/same-seed-same-run simulation/mutants-apply PROPERTIES LABELS actors TIMEOUT 1800)
troupe_slow(simulation/more-seeds)
troupe_add_subdirectories()
