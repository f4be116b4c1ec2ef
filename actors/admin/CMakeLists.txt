find_package(nlohmann_json REQUIRED)
set(page ${CMAKE_CURRENT_SOURCE_DIR}/dashboard/index.html)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/dashboard_page.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -D PAGE=${page} -D OUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${page} embed.cmake VERBATIM)
# Boost.Beast from headers, without the library Boost.System, is heavy and warns: it gets a file of its own.
set_source_files_properties(http_session.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_library(actors/admin
  SOURCES ${embedded}
  DEPENDS actors/security actors/interface actors/supervision runtime/base runtime/net runtime/metadata runtime/metrics runtime/record
  LINK CAF::io spdlog::spdlog nlohmann_json::nlohmann_json)
