troupe_test(worker_cores ROOMS runtime/worker)

add_test(NAME worker_cores/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(worker_cores/mutants-apply PROPERTIES LABELS runtime)
