troupe_test(metadata OPTIMIZE
  ROOMS runtime/metadata)

add_test(NAME metadata/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(metadata/mutants-apply PROPERTIES LABELS runtime)
troupe_timing(metadata/move_planner)
