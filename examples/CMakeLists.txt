# Each example is built, run and checked; check.py says what must come out.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(examples client_actors count_orders embedded_node event_sourcing log_aggregation message_queue microservices realtime_analytics shop test_your_actor transfers typed_records)
foreach(example hello_producer hello_consumer ${examples})
  add_executable(example-${example} ${example}.cpp)
  set_target_properties(example-${example} PROPERTIES OUTPUT_NAME ${example})
  target_link_libraries(example-${example} PRIVATE troupe_flags troupe_rooms)
  if(NOT example STREQUAL count_orders) # which a benchmark runs
    troupe_precompile(example-${example} unoptimized)
  endif()
endforeach()
troupe_protobuf(example-typed_records invoice.proto)
foreach(check hello ${examples})
  add_test(NAME examples/${check} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check.py ${check}
    ${CMAKE_CURRENT_BINARY_DIR} $<TARGET_FILE:troupe>)
  set_tests_properties(examples/${check} PROPERTIES LABELS actors TIMEOUT 120
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;PYTHONDONTWRITEBYTECODE=1")
endforeach()
