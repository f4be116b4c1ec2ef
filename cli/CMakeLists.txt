# The command line: everything but the node itself, whose run_node() the executable brings along.
find_package(nlohmann_json REQUIRED)
troupe_library(cli EXCEPT main.cpp
  DEPENDS runtime/directories actors/admin_client actors/application actors/worker actors/client actors/node actors/remote config runtime/base runtime/client runtime/mirror runtime/metadata runtime/security runtime/record runtime/storage runtime/wire
          actors/builtin actors/interface actors/operations actors/security runtime/memory runtime/net runtime/recovery runtime/schema runtime/schema_client runtime/share runtime/topology runtime/worker
  LINK nlohmann_json::nlohmann_json re2)
target_compile_definitions(troupe_cli PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")

add_executable(troupe main.cpp)
target_link_libraries(troupe PRIVATE troupe_cli troupe_actors_node)
troupe_precompile(troupe optimized)
set_target_properties(troupe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
install(TARGETS troupe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
