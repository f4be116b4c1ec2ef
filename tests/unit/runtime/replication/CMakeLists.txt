troupe_test(replication OPTIMIZE
  ROOMS runtime/replication)

add_test(NAME replication/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(replication/mutants-apply PROPERTIES LABELS runtime)
