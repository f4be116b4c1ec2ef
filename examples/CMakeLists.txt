# Each example is built, run and checked; check.py says what must come out.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(example hello_producer hello_consumer embedded_node log_aggregation realtime_analytics test_your_actor)
  add_executable(example-${example} ${example}.cpp)
  set_target_properties(example-${example} PROPERTIES OUTPUT_NAME ${example})
  target_link_libraries(example-${example} PRIVATE troupe_flags troupe_rooms)
  troupe_precompile(example-${example} unoptimized)
endforeach()
foreach(check hello embedded_node log_aggregation realtime_analytics test_your_actor)
  add_test(NAME examples/${check} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check.py ${check}
    ${CMAKE_CURRENT_BINARY_DIR} $<TARGET_FILE:troupe>)
  set_tests_properties(examples/${check} PROPERTIES LABELS actors TIMEOUT 120)
endforeach()
