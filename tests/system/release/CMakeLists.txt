# Compatibility with the released versions, against the fixtures in data/ that make_fixtures.py has recorded from them.
if(NOT TARGET troupe)
  return()
endif()
troupe_system_test(release/data data_test.py)
troupe_system_test(release/migration migration_test.py short/)
troupe_system_test(release/every_migration migration_test.py long/)
troupe_system_test(release/surface surface_test.py)
troupe_system_test(release/package package_test.py
  ${PROJECT_BINARY_DIR}/tests/system/package/prefix ${CMAKE_CURRENT_BINARY_DIR}/work ${CMAKE_COMMAND} -G ${CMAKE_GENERATOR}
  -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER} "-DCMAKE_CXX_COMPILER_LAUNCHER=${CMAKE_CXX_COMPILER_LAUNCHER}")
set_tests_properties(release/data release/migration release/surface PROPERTIES TIMEOUT 1500 COST 200)
set_tests_properties(release/every_migration PROPERTIES TIMEOUT 3000 COST 300)
set_tests_properties(release/package PROPERTIES FIXTURES_REQUIRED installed LABELS house TIMEOUT 2400 COST 300)
# This example and event_sourcing have all of troupe's commands, and the types of the actors whose state is in the fixtures.
set_property(TEST release/data release/migration release/every_migration
  APPEND PROPERTY ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:example-count_orders>")
troupe_slow(release/every_migration release/package)
