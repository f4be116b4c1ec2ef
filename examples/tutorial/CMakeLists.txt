cmake_minimum_required(VERSION 4.4)
project(orders LANGUAGES CXX)

if(TROUPE_GIT_URL)
  include(FetchContent)
  FetchContent_Declare(troupe GIT_REPOSITORY ${TROUPE_GIT_URL} GIT_TAG ${TROUPE_GIT_TAG})
  FetchContent_MakeAvailable(troupe)
else()
  find_package(troupe REQUIRED)
endif()

add_compile_options(-g) # for the debugger, and for lines in stack traces
foreach(program orders orders_test)
  troupe_add_executable(${program} ${program}.cpp)
endforeach()
troupe_add_executable(caf_test CAF caf_test.cpp)

enable_testing()
add_test(NAME orders COMMAND orders_test WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME caf COMMAND caf_test)
