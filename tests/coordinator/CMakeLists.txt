troupe_test(coordinator
  SOURCES errors.cpp members.cpp offsets.cpp random_runs.cpp records.cpp static_members.cpp
          group_story.cpp
  ROOMS runtime/coordinator)

add_test(NAME coordinator/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(coordinator/mutants-apply PROPERTIES LABELS runtime)
