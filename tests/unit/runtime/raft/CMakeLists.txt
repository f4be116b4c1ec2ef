troupe_test(raft OPTIMIZE
  ROOMS runtime/raft)

add_test(NAME raft/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(raft/mutants-apply PROPERTIES LABELS runtime)
