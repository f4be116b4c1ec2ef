troupe_test(replicas SOURCES compaction.cpp former_replicas.cpp late_appends.cpp log_starts.cpp readers.cpp replicas.cpp rot.cpp storms.cpp throttles.cpp
          unclean_elections.cpp
          replica_workshop.cpp workshop_clients.cpp
  ROOMS actors/partition actors/simulated actors/interface runtime/simulated runtime/metadata runtime/base
  LINK spdlog::spdlog)
if(TARGET troupe)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME replicas/large_batches COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/large_batches_test.py)
  set_tests_properties(replicas/large_batches PROPERTIES TIMEOUT 400 ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:troupe>")
endif()
