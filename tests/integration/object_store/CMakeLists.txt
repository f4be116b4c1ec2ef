troupe_test(object_store_io REAL_TIME EXCEPT real_server.cpp
  ROOMS runtime/object_store runtime/simulated)

# tests/system/object_store/servers.py starts the servers and runs this against each.
add_executable(object-store-client real_server.cpp contract.cpp)
target_link_libraries(object-store-client PRIVATE test-main troupe_flags CAF::core troupe_runtime_object_store)
troupe_precompile(object-store-client unoptimized)
