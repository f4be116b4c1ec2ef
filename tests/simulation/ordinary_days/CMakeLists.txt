troupe_test(ordinary_days SLOW ordinary_days ROOMS actors/testing)
add_test(NAME ordinary_days/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
