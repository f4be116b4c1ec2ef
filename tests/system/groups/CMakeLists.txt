if(TARGET troupe)
  troupe_system_tests(groups)
endif()
