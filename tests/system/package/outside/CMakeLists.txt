# A project of somebody else's that uses Troupe as a library.
cmake_minimum_required(VERSION 4.4)
project(outside LANGUAGES CXX)
find_package(troupe 0.9 REQUIRED) # a later release satisfies an earlier version
find_package(troupe ${TROUPE_EXPECTED} EXACT REQUIRED)
add_executable(outside outside.cpp)
target_link_libraries(outside PRIVATE -Wl,--whole-archive,-l:liblua5.4.a,--no-whole-archive troupe::troupe)
