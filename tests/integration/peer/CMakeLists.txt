# Real sockets on loopback, and real time: every wait has a deadline, and ends as soon as what it waits for has happened.
troupe_test(peer REAL_TIME EXCEPT child.cpp
  ROOMS actors/peer actors/interface runtime/base runtime/security runtime/metrics
  LINK spdlog::spdlog)

# A node as a process, to be stopped and killed.
add_executable(peer-child child.cpp)
target_link_libraries(peer-child PRIVATE troupe_actors_peer)
troupe_precompile(peer-child unoptimized)
add_dependencies(test-peer peer-child)
troupe_timing(peer/links peer/processes peer/tls)
