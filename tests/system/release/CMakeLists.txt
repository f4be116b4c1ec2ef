# Compatibility with the released versions, against the fixtures in data/ that make_fixtures.py has recorded from them.
if(NOT TARGET troupe)
  return()
endif()
add_test(NAME release/data COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/data_test.py)
add_test(NAME release/surface COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/surface_test.py)
add_test(NAME release/package COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py
  ${PROJECT_BINARY_DIR}/tests/system/package/prefix ${CMAKE_CURRENT_BINARY_DIR}/work ${CMAKE_COMMAND} -G ${CMAKE_GENERATOR}
  -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} "-DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}")
set_tests_properties(release/data release/surface release/package PROPERTIES TIMEOUT 600
  ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:troupe>;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support")
set_tests_properties(release/package PROPERTIES FIXTURES_REQUIRED installed LABELS house TIMEOUT 1500)
# This example and event_sourcing have all of troupe's commands, and the types of the actors whose state is in the fixtures.
set_tests_properties(release/data PROPERTIES
  ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:example-count_orders>;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support")
