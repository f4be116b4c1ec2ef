if(TARGET troupe)
  troupe_system_tests(migration)
endif()
