# What keeps the build short: ccache, precompiled headers, grouped sources, and less optimization for cold code.
option(TROUPE_UNITY "Compile the sources of a target in groups, which instantiates each template once" ON)
set(TROUPE_UNITY_SIZE 32 CACHE STRING "Sources per group; smaller groups rebuild faster and need less memory")
set(TROUPE_UNGROUPED "" CACHE STRING "Absolute paths of sources that change often: each is compiled alone, with -Og")
option(TROUPE_CCACHE "Use ccache if it is installed" ON)

# Paths below the source directory are hashed as relative ones, so a clone in another folder hits the same entries.
# ccache needs the sloppiness settings to cache precompiled headers.
find_program(CCACHE_PROGRAM ccache)
if(TROUPE_CCACHE AND CCACHE_PROGRAM AND (NOT CMAKE_CXX_COMPILER_LAUNCHER OR CMAKE_CXX_COMPILER_LAUNCHER MATCHES "(^|/)ccache$"))
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
      CCACHE_SLOPPINESS=pch_defines,time_macros)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # ccache does not recognize GCC behind a script named c++, and would then not share precompiled headers.
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_COMPILERTYPE=gcc)
  endif()
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE_PROGRAM})
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()

# Links the programs in the folders that are added after this call with mold, if the compiler can use it.
function(troupe_use_fast_linker)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold TROUPE_HAS_MOLD)
  if(TROUPE_HAS_MOLD AND NOT CMAKE_CROSSCOMPILING AND NOT TROUPE_SANITIZE)
    add_link_options(-fuse-ld=mold)
  endif()
endfunction()

# troupe_precompile(target optimized|unoptimized): compiles the target with a shared precompiled header of CAF and
# spdlog. A header precompiled with optimization cannot be used without it, so there are two.
function(troupe_precompile target kind)
  set(owner precompiled-${kind})
  set(options $<$<NOT:$<CONFIG:Release>>:-D_GLIBCXX_NO_ASSERTIONS>) # for CAF: see install.cmake
  if(kind STREQUAL "unoptimized")
    set(options -O0 -D_GLIBCXX_NO_ASSERTIONS)
  elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    # -O2 implies these, and the sources with -O1 or -Og must match the header.
    list(APPEND options -munroll-only-small-loops -mvzeroupper)
  endif()
  if(NOT TARGET ${owner})
    file(CONFIGURE OUTPUT ${owner}.cpp CONTENT "")
    add_library(${owner} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${owner}.cpp)
    target_link_libraries(${owner} PRIVATE troupe_flags CAF::core spdlog::spdlog)
    target_compile_options(${owner} PRIVATE ${options})
    target_precompile_headers(${owner} PRIVATE [["actors/scheduler/precompiled.hpp"]])
  endif()
  target_compile_options(${target} PRIVATE ${options})
  target_link_libraries(${target} PRIVATE spdlog::spdlog)
  if(NOT target STREQUAL "troupe_actors_scheduler")
    target_link_libraries(${target} PRIVATE troupe_actors_scheduler) # what the header leaves out
  endif()
  target_precompile_headers(${target} REUSE_FROM ${owner})
endfunction()

# The optimization of a source in a release build, or nothing for the full one. -O1 compiles a quarter faster, and -Og
# two fifths. Whatever handles each record, batch, produce or fetch keeps the full one.
function(troupe_optimization_of source result)
  get_filename_component(source ${source} ABSOLUTE)
  file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
  set(level "")
  if(path MATCHES "^actors/kafka/(server/|native/|share/|access/permissions|handlers/(produce|fetch)_)"
     AND NOT path MATCHES "dispatch_table" OR path MATCHES "^runtime/wire/(frame|header|messages_(data|share))"
     OR path MATCHES "^runtime/schema_client/(field_path|legacy_text|record_filter)")
    # Hot, although their modules are not.
  elseif(path MATCHES "^cli/(bench|consume|produce)/"
         OR path MATCHES "^actors/(controller|http|http_listener|kafka|mirror|registry|security)/"
         OR path MATCHES "^runtime/(metadata|mirror|object_store|registry|schema_client|tier|wire)/"
         AND NOT path MATCHES "^runtime/mirror/report/")
    set(level -O1)
  elseif(path MATCHES "^(cli|config)/"
         OR path MATCHES "^actors/(admin|admin_client|application|broker|monitoring|node|operations|registry_listener|testing)/"
         OR path MATCHES "^runtime/(mirror/report|monitoring|recovery|topology)/")
    set(level -Og)
  endif()
  set(${result} "${level}" PARENT_SCOPE)
endfunction()

# Lowers the size of the groups in this folder, where a full one would need more than 1.5 GB.
function(troupe_limit_groups size)
  if(TROUPE_UNITY_SIZE GREATER size)
    set(TROUPE_UNITY_SIZE ${size} PARENT_SCOPE)
  endif()
endfunction()

# The name after `#define CAF_SUITE` in a source file, or nothing.
function(troupe_suite_of source result)
  file(STRINGS ${source} line REGEX "^#define CAF_SUITE " LIMIT_COUNT 1)
  string(REGEX REPLACE "^#define CAF_SUITE +" "" suite "${line}")
  set(${result} "${suite}" PARENT_SCOPE)
endfunction()

# Writes a file that includes the given sources. Each test suite gets a namespace, because CAF names a test after its
# line number; the suite's headers are included first, outside that namespace.
function(troupe_write_group file)
  set(headers "")
  set(suites "")
  set(others "")
  foreach(source ${ARGN})
    get_filename_component(source ${source} ABSOLUTE)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    troupe_suite_of(${source} suite)
    if(suite)
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
      file(STRINGS ${source} includes REGEX "^#include ")
      list(APPEND headers ${includes})
      string(APPEND suites "#undef CAF_SUITE\nnamespace suite_${suite} {\n#include \"${path}\"\n}\n")
    else()
      string(APPEND others "#include \"${path}\"\n")
    endif()
  endforeach()
  list(REMOVE_DUPLICATES headers)
  list(JOIN headers "\n" headers)
  file(CONFIGURE OUTPUT ${file} CONTENT "${headers}\n${suites}${others}" @ONLY)
endfunction()

# troupe_group_sources(target): compiles the target's sources in groups, except those that are generated or have the
# property SKIP_UNITY_BUILD_INCLUSION. CMake's own unity files hold absolute paths, which defeats ccache.
function(troupe_group_sources target)
  if(NOT TROUPE_UNITY)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  set(compiled "")
  foreach(source ${sources})
    get_source_file_property(alone ${source} SKIP_UNITY_BUILD_INCLUSION)
    get_source_file_property(generated ${source} GENERATED)
    troupe_optimization_of(${source} level)
    if(alone OR generated)
      set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS "$<$<CONFIG:Release,RelWithDebInfo>:${level}>")
      list(APPEND compiled ${source})
    else()
      list(APPEND grouped${level} ${source})
    endif()
  endforeach()
  foreach(level "" -O1 -Og)
    list(LENGTH grouped${level} count)
    if(count EQUAL 0)
      continue()
    endif()
    math(EXPR groups "(${count} + ${TROUPE_UNITY_SIZE} - 1) / ${TROUPE_UNITY_SIZE}")
    math(EXPR size "(${count} + ${groups} - 1) / ${groups}")
    math(EXPR last "${count} - 1")
    foreach(first RANGE 0 ${last} ${size})
      list(SUBLIST grouped${level} ${first} ${size} group)
      foreach(source ${group}) # after the split, so that the other groups stay as ccache knows them
        get_filename_component(path ${source} ABSOLUTE)
        if(path IN_LIST TROUPE_UNGROUPED)
          list(REMOVE_ITEM group ${source})
          list(APPEND compiled ${source})
          set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -Og)
        endif()
      endforeach()
      set(file ${CMAKE_CURRENT_BINARY_DIR}/${target}${level}-${first}.cpp)
      troupe_write_group(${file} ${group})
      set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS "$<$<CONFIG:Release,RelWithDebInfo>:${level}>")
      list(APPEND compiled ${file})
    endforeach()
  endforeach()
  set_target_properties(${target} PROPERTIES SOURCES "${compiled}")
  # GCC takes an included source for a header, and warns of its anonymous namespace.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endfunction()
