if(TARGET troupe)
  troupe_system_tests(registry)
endif()
