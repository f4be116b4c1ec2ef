if(TARGET troupe)
  troupe_system_tests(links)
endif()
