# For the programs of a project that uses Troupe, by find_package() or FetchContent.
include_guard(GLOBAL)
include(CheckLinkerFlag)

option(TROUPE_FAST_LINKER "Link programs that use Troupe with mold or gold, unless the project names a linker" ON)

# The options that select a faster linker than the default one, or nothing.
function(troupe_fast_linker_option result)
  set(${result} "" PARENT_SCOPE)
  get_directory_property(options DIRECTORY ${CMAKE_SOURCE_DIR} LINK_OPTIONS)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  set(flags "${options} ${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS} ${CMAKE_EXE_LINKER_FLAGS_${type}}")
  if(NOT TROUPE_FAST_LINKER OR CMAKE_CROSSCOMPILING OR CMAKE_LINKER_TYPE OR flags MATCHES "-fuse-ld|--ld-path")
    return()
  endif()
  foreach(linker mold gold)
    check_linker_flag(CXX -fuse-ld=${linker} TROUPE_LINKS_WITH_${linker})
    if(TROUPE_LINKS_WITH_${linker})
      set(chosen -fuse-ld=${linker})
      # Shared libraries need members of std::string, which Troupe's archives have too. Unless libstdc++ comes first,
      # mold takes them from there, and so links the whole broker into every program.
      if(linker STREQUAL "mold" AND NOT flags MATCHES "-static|-stdlib")
        list(APPEND chosen -lstdc++)
      endif()
      set(${result} ${chosen} PARENT_SCOPE)
      return()
    endif()
  endforeach()
endfunction()

# troupe_add_executable(name [CAF] source...): add_executable() for a program that links troupe::troupe. Headers take most
# of the time to compile a source, so all such programs share them precompiled; with CAF, also those for CAF actors.
# They are compiled with the options of the folder that has the first call. With other options, a source compiles them itself.
function(troupe_add_executable name)
  cmake_parse_arguments(arg "CAF" "" "" ${ARGN})
  set(owner troupe-precompiled-headers)
  set(headers <troupe/test_cluster.hpp> <troupe/test_handler.hpp> <troupe/troupe.hpp>)
  if(arg_CAF)
    string(APPEND owner -caf)
    list(APPEND headers <troupe/actor_handler.hpp>)
  endif()
  if(NOT TARGET ${owner})
    # A program too, because a library would get other options for position-independent code.
    file(CONFIGURE OUTPUT ${owner}.cpp CONTENT "int main() {}\n")
    add_executable(${owner} EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${owner}.cpp)
    target_link_libraries(${owner} PRIVATE troupe::troupe)
    target_precompile_headers(${owner} PRIVATE ${headers})
  endif()
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE troupe::troupe)
  target_precompile_headers(${name} REUSE_FROM ${owner})
  set(c_sources ${arg_UNPARSED_ARGUMENTS})
  list(FILTER c_sources INCLUDE REGEX "\\.c$")
  set_source_files_properties(${c_sources} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()
