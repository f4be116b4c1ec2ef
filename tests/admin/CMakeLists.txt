troupe_test(admin SOURCES http.cpp http_session.cpp recent_records.cpp supervision_log.cpp
  ROOMS actors/admin actors/interface runtime/metrics runtime/record runtime/base)
if(TARGET troupe)
  add_test(NAME admin/node COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/admin_test.py)
  add_test(NAME admin/listeners COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/listeners_test.py)
  set_tests_properties(admin/node admin/listeners PROPERTIES TIMEOUT 240 FAIL_REGULAR_EXPRESSION "(^|\n)0 passed"
    ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:troupe>" LABELS actors)
endif()
