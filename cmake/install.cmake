# What `cmake --install` lays down: include/troupe and the headers that it includes, the libraries, the binary, the licence
# and a CMake package `troupe` with the target troupe::troupe.
include(CMakePackageConfigHelpers)

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/troupe)
get_property(rooms GLOBAL PROPERTY TROUPE_ROOMS)

add_library(troupe_rooms INTERFACE)
set_target_properties(troupe_rooms PROPERTIES EXPORT_NAME troupe)
target_link_libraries(troupe_rooms INTERFACE ${rooms})
# To spawn a function without arguments, CAF dereferences a null pointer to an empty tuple. That is harmless, but
# without optimization libstdc++ checks for it and aborts.
target_compile_definitions(troupe_rooms INTERFACE _GLIBCXX_NO_ASSERTIONS)
add_library(troupe::troupe ALIAS troupe_rooms)
if(NOT PROJECT_IS_TOP_LEVEL)
  include(troupe-programs)
  troupe_fast_linker_option(linker_option)
  target_link_options(troupe_rooms INTERFACE "$<BUILD_INTERFACE:${linker_option}>")
endif()
install(TARGETS troupe_rooms EXPORT troupe)

install(CODE "
  set(source \"${PROJECT_SOURCE_DIR}\")
  set(destination \"${CMAKE_INSTALL_INCLUDEDIR}/troupe\")
  if(NOT IS_ABSOLUTE \"\${destination}\")
    string(PREPEND destination \"\${CMAKE_INSTALL_PREFIX}/\")
  endif()
  include(\"${PROJECT_SOURCE_DIR}/cmake/install_headers.cmake\")")
install(EXPORT troupe NAMESPACE troupe:: DESTINATION ${package_dir} FILE troupe-targets.cmake)
install(FILES LICENSE README.md CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
if(TARGET troupe)
  install(TARGETS troupe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
endif()

configure_package_config_file(cmake/troupe-config.cmake.in troupe-config.cmake INSTALL_DESTINATION ${package_dir})
write_basic_package_version_file(troupe-config-version.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/troupe-config.cmake ${PROJECT_BINARY_DIR}/troupe-config-version.cmake
              cmake/FindCAF.cmake cmake/troupe-programs.cmake DESTINATION ${package_dir})
