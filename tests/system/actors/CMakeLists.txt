add_executable(unruly unruly.cpp)
target_link_libraries(unruly PRIVATE troupe_flags troupe_rooms)
troupe_system_tests(actors)
