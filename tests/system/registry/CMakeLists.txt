if(TARGET troupe)
  troupe_system_tests(registry)
  troupe_default_timeouts(registry/cluster)
endif()
