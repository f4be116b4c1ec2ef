cmake_minimum_required(VERSION 3.25)
project(orders LANGUAGES CXX)

if(TROUPE_GIT_URL)
  include(FetchContent)
  FetchContent_Declare(troupe GIT_REPOSITORY ${TROUPE_GIT_URL} GIT_TAG ${TROUPE_GIT_TAG})
  FetchContent_MakeAvailable(troupe)
else()
  find_package(troupe REQUIRED)
endif()

foreach(program orders orders_test)
  add_executable(${program} ${program}.cpp)
  target_link_libraries(${program} PRIVATE troupe::troupe)
endforeach()

enable_testing()
add_test(NAME orders COMMAND orders_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
