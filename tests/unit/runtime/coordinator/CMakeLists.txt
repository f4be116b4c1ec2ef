troupe_test(coordinator
  ROOMS runtime/coordinator)

add_test(NAME coordinator/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(coordinator/mutants-apply PROPERTIES LABELS runtime)
