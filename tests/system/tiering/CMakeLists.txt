if(TARGET troupe)
  troupe_system_tests(tiering)
  set_tests_properties(tiering/full_disk PROPERTIES SKIP_RETURN_CODE 77)
endif()
