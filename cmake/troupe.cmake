# The project's own two commands: troupe_library for a room, troupe_test for the tests of one.
include(GNUInstallDirs)
include(build_speed)

add_library(troupe_flags INTERFACE)
target_include_directories(troupe_flags INTERFACE
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/troupe>
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>)
target_compile_features(troupe_flags INTERFACE cxx_std_23)
target_compile_options(troupe_flags INTERFACE $<BUILD_INTERFACE:-Wall;-Wextra;-Wpedantic>)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # As on x86-64, so that hashes, comparisons and floating-point results are the same on every node.
  target_compile_options(troupe_flags INTERFACE $<BUILD_INTERFACE:-fsigned-char;-ffp-contract=off>)
endif()
if(TROUPE_SANITIZE)
  target_compile_options(troupe_flags INTERFACE
    -fsanitize=${TROUPE_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(troupe_flags INTERFACE -fsanitize=${TROUPE_SANITIZE})
  # With sanitizers, GCC warns of std::regex's own insides.
  target_compile_options(troupe_flags INTERFACE $<BUILD_INTERFACE:-Wno-maybe-uninitialized>)
  if(TROUPE_SANITIZE MATCHES undefined)
    # CAF binds a null reference in one of its headers; the null check would stop on it.
    target_compile_options(troupe_flags INTERFACE -fno-sanitize=null)
  endif()
endif()
if(TROUPE_FUZZ)
  target_compile_options(troupe_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
set_target_properties(troupe_flags PROPERTIES EXPORT_NAME flags)
install(TARGETS troupe_flags EXPORT troupe)

# Adds the nearest folders below this one that have a CMakeLists.txt.
function(troupe_add_subdirectories)
  file(GLOB_RECURSE folders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS CMakeLists.txt)
  list(TRANSFORM folders REPLACE "/?CMakeLists.txt$" "")
  foreach(folder ${folders})
    list(FILTER folders EXCLUDE REGEX "^${folder}/")
  endforeach()
  foreach(folder ${folders})
    add_subdirectory(${folder})
  endforeach()
endfunction()

# The .cpp files in and below this folder, except those named after `result`.
function(troupe_folder_sources result)
  file(GLOB_RECURSE sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cpp)
  list(REMOVE_ITEM sources ${ARGN})
  set(${result} ${sources} PARENT_SCOPE)
endfunction()

# troupe_library(runtime/wire DEPENDS runtime/base ... LINK lib ...): the folder's sources, plus SOURCES, minus EXCEPT.
# The target is called troupe_runtime_wire. DEPENDS names rooms; the layer check knows which ones are allowed.
function(troupe_library room)
  cmake_parse_arguments(arg "" "" "SOURCES;EXCEPT;DEPENDS;LINK" ${ARGN})
  troupe_folder_sources(sources ${arg_EXCEPT})
  list(PREPEND arg_SOURCES ${sources})
  string(REPLACE "/" "_" name ${room})
  set(target troupe_${name})
  add_library(${target} STATIC ${arg_SOURCES})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  troupe_group_sources(${target})
  if(room MATCHES "^(actors/|cli)")
    troupe_precompile(${target} optimized)
  endif()
  target_link_libraries(${target} PUBLIC troupe_flags ${arg_LINK})
  foreach(other ${arg_DEPENDS})
    string(REPLACE "/" "_" other "troupe_${other}")
    target_link_libraries(${target} PUBLIC ${other})
  endforeach()
  set_property(GLOBAL APPEND PROPERTY TROUPE_ROOMS ${target})
  install(TARGETS ${target} EXPORT troupe ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
endfunction()

# troupe_quick(test... NEEDS target...): adds tests to `make test`, which builds only these targets.
add_custom_target(quick-tests)
function(troupe_quick)
  cmake_parse_arguments(arg "" "" "NEEDS" ${ARGN})
  set_property(TEST ${arg_UNPARSED_ARGUMENTS} APPEND PROPERTY LABELS quick)
  if(arg_NEEDS)
    add_dependencies(quick-tests ${arg_NEEDS})
  endif()
endfunction()

# Runs the command that follows in its own network namespace.
set(troupe_sandbox python3 -B ${PROJECT_SOURCE_DIR}/tests/support/sandbox.py)

# troupe_test(wire ROOMS runtime/wire ...): one program of CAF tests, one CTest test for each suite.
# Every source file defines one suite: its first line is  #define CAF_SUITE name.
# Test code is compiled without optimization unless OPTIMIZE is given; the libraries under test are the shipped ones.
# A program whose rooms are all below actors/ is also built by the target runtime-tests; its tests carry the label runtime.
# REAL_TIME is for a program that uses sockets or waits for the real clock. `make test` runs all others, except for
# the suites named after SLOW.
add_custom_target(runtime-tests)
function(troupe_test name)
  cmake_parse_arguments(arg "OPTIMIZE;REAL_TIME" "TIMEOUT" "SOURCES;EXCEPT;ROOMS;LINK;SLOW" ${ARGN})
  troupe_folder_sources(sources ${arg_EXCEPT})
  list(PREPEND arg_SOURCES ${sources})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  if(TROUPE_SANITIZE)
    math(EXPR arg_TIMEOUT "4 * ${arg_TIMEOUT}")
  endif()
  add_executable(test-${name} ${arg_SOURCES})
  troupe_group_sources(test-${name})
  if(arg_OPTIMIZE)
    troupe_precompile(test-${name} optimized)
    target_compile_options(test-${name} PRIVATE $<$<CONFIG:Release>:-O1>)
  else()
    troupe_precompile(test-${name} unoptimized)
  endif()
  target_link_libraries(test-${name} PRIVATE test-main troupe_flags CAF::core ${arg_LINK})
  foreach(other ${arg_ROOMS})
    string(REPLACE "/" "_" other "troupe_${other}")
    target_link_libraries(test-${name} PRIVATE ${other})
  endforeach()
  set(command test-${name})
  if(arg_REAL_TIME)
    set(command ${troupe_sandbox} $<TARGET_FILE:test-${name}>)
  endif()
  set(label actors)
  if(NOT arg_ROOMS MATCHES "actors/|^cli")
    set(label runtime)
    add_dependencies(runtime-tests test-${name})
  endif()
  foreach(source ${arg_SOURCES})
    troupe_suite_of(${source} suite)
    if(NOT suite)
      continue()
    endif()
    # Built with clang, CAF matches exact names instead of regular expressions.
    set(filter "$<IF:$<STREQUAL:${CMAKE_CXX_COMPILER_ID},Clang>,${suite},^${suite}$>")
    add_test(NAME ${name}/${suite} COMMAND ${command} -n -v 4 -r ${arg_TIMEOUT} -s ${filter})
    # The runner exits 0 when nothing matched: a run must have executed at least one check.
    set_tests_properties(${name}/${suite} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS "${label};test-${name}"
      FAIL_REGULAR_EXPRESSION "suites: +0[\r\n];tests: +0[\r\n];checks: +0[\r\n]")
    if(NOT arg_REAL_TIME AND NOT suite IN_LIST arg_SLOW)
      troupe_quick(${name}/${suite} NEEDS test-${name})
    endif()
  endforeach()
endfunction()

# troupe_protobuf(target shop/order.proto): adds protoc's classes for files below this folder, as <shop/order.pb.h>.
function(troupe_protobuf target)
  find_program(TROUPE_PROTOC protoc REQUIRED)
  foreach(file ${ARGN})
    string(REGEX REPLACE "proto$" "pb" stem ${file})
    add_custom_command(OUTPUT ${stem}.cc ${stem}.h DEPENDS ${ARGN}
      COMMAND ${TROUPE_PROTOC} -I ${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=. ${CMAKE_CURRENT_SOURCE_DIR}/${file})
    target_sources(${target} PRIVATE ${stem}.cc)
  endforeach()
  target_include_directories(${target} SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_link_libraries(${target} PUBLIC troupe_flags ${TROUPE_PROTOBUF_LIBRARY})
endfunction()

# troupe_system_test(name script arguments...): runs a script of this folder in the sandbox, against the built binary.
function(troupe_system_test name script)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "") # unlike ARGN, this keeps an argument that is a list
  add_test(NAME ${name} COMMAND ${troupe_sandbox} python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${arg_UNPARSED_ARGUMENTS})
  set_tests_properties(${name} PROPERTIES TIMEOUT 400 FAIL_REGULAR_EXPRESSION "(^|\n)0 passed"
    ENVIRONMENT "TROUPE_BIN=$<TARGET_FILE:troupe>;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/support;TROUPE_TEST_TIMEOUTS=long")
endfunction()

# For system tests that wait until the nodes detect a silent peer.
function(troupe_default_timeouts)
  set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT TROUPE_TEST_TIMEOUTS=default)
endfunction()

# troupe_system_tests(cli): each NAME_test.py of this folder becomes the test cli/NAME.
function(troupe_system_tests group)
  file(GLOB scripts RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *_test.py)
  foreach(script ${scripts})
    string(REPLACE "_test.py" "" name ${group}/${script})
    troupe_system_test(${name} ${script})
  endforeach()
endfunction()

# Adds tests to `make timing`, which applies their upper bounds on wall time.
function(troupe_timing)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS timing)
endfunction()

# Moves tests from `make test-rest`, which CI runs, to `make test-slow`, which `make release-check` runs.
function(troupe_slow)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS slow)
endfunction()
