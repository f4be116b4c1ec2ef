find_package(nlohmann_json REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
# run_node.cpp stands in for the node, so that nothing here starts one.
troupe_test(command
  SOURCES bad_input.cpp bench.cpp cert.cpp collector.cpp command_line.cpp completion.cpp group_assignment.cpp group_membership.cpp manual.cpp
          option_listing.cpp record_output.cpp start_points.cpp status.cpp topic_settings.cpp run_node.cpp
  ROOMS actors/node/command config runtime/metadata runtime/record runtime/wire
  LINK nlohmann_json::nlohmann_json)

if(TARGET troupe)
  add_test(NAME command/node COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/cli_test.py)
  set_tests_properties(command/node PROPERTIES TIMEOUT 240 FAIL_REGULAR_EXPRESSION "(^|\n)0 passed"
    ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:troupe>")
endif()
