cmake_minimum_required(VERSION 4.4)
project(troupe VERSION 0.10.0 LANGUAGES CXX
        DESCRIPTION "A distributed event-streaming platform as an actor-model runtime")

option(TROUPE_TESTS "Configure the tests and examples" ${PROJECT_IS_TOP_LEVEL})
option(TROUPE_FUZZ "Build the fuzz targets (needs clang)" OFF)
set(TROUPE_SANITIZE "" CACHE STRING "Sanitizers to build with, e.g. address,undefined or thread")

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Troupe needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and ccache cannot cache the scan
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "" FORCE)
endif()

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
find_package(CAF 0.17.6 REQUIRED COMPONENTS core io)
find_package(spdlog REQUIRED)
include(troupe)

enable_testing()
add_subdirectory(runtime)
add_subdirectory(config)
add_subdirectory(actors)
add_subdirectory(cli)
include(install)
if(TROUPE_TESTS)
  add_subdirectory(examples) # with the default linker, like users' programs
  troupe_use_fast_linker()
  add_subdirectory(tests)
endif()
