find_package(nlohmann_json REQUIRED)
find_file(TROUPE_CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js DOC "Chart.js 3 or 4, as one script")
if(NOT TROUPE_CHART_JS)
  message(FATAL_ERROR "Chart.js was not found: install libjs-chart.js, or set TROUPE_CHART_JS to the path of chart.min.js")
endif()

file(GLOB_RECURSE names RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/web CONFIGURE_DEPENDS web/*.html web/*.css web/*.js web/*.svg)
list(TRANSFORM names PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/web/ OUTPUT_VARIABLE files)
list(APPEND names lib/chart.min.js)
list(APPEND files ${TROUPE_CHART_JS})
foreach(name dagre.min.js diff.min.js licenses.txt)
  list(APPEND names lib/${name})
  list(APPEND files ${PROJECT_SOURCE_DIR}/third_party/${name})
endforeach()
# The hooks import Preact by its package name. That needs an inline import map, which the Content-Security-Policy forbids.
set(hooks_module ${PROJECT_SOURCE_DIR}/third_party/hooks.mjs)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${hooks_module})
file(READ ${hooks_module} hooks)
string(REPLACE [[from"preact"]] [[from"./preact.js"]] hooks "${hooks}")
file(CONFIGURE OUTPUT hooks.js CONTENT "@hooks@" @ONLY)
list(APPEND names lib/preact.js lib/hooks.js)
list(APPEND files ${PROJECT_SOURCE_DIR}/third_party/preact.mjs ${CMAKE_CURRENT_BINARY_DIR}/hooks.js)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded_assets.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -D "NAMES=${names}" -D "FILES=${files}" -D OUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${files} embed.cmake VERBATIM)

# Compiled alone: a change in web/ should rebuild nothing else.
set_source_files_properties(${embedded} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_library(actors/admin
  SOURCES ${embedded}
  DEPENDS runtime/directories actors/admin_client actors/application actors/http actors/interface actors/operations actors/registry actors/remote actors/security actors/supervision config runtime/base runtime/client
          runtime/mirror runtime/metadata runtime/metrics runtime/net runtime/record runtime/registry runtime/schema runtime/schema_client runtime/security runtime/tier runtime/topology runtime/wire runtime/worker
  LINK spdlog::spdlog nlohmann_json::nlohmann_json re2)
