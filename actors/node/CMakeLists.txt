find_package(nlohmann_json REQUIRED)
troupe_library(actors/node
  SOURCES broker_settings.cpp embedded_node.cpp logging.cpp memory_heir.cpp node_admin.cpp node_broker.cpp node_front.cpp node_metadata.cpp node_parts.cpp node_peers.cpp node_startup.cpp node_supervisor.cpp node_watch.cpp node_system.cpp peer_book.cpp peer_directory.cpp run_node.cpp service_manager.cpp
  DEPENDS actors/admin actors/broker actors/controller actors/coordinator actors/interface actors/kafka actors/partition actors/peer actors/remote actors/scheduler actors/supervision config runtime/base runtime/metadata runtime/metrics runtime/raft
          runtime/storage
  LINK CAF::io spdlog::spdlog nlohmann_json::nlohmann_json)
target_compile_definitions(troupe_actors_node PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")

add_subdirectory(command)
add_executable(troupe main.cpp)
target_link_libraries(troupe PRIVATE troupe_actors_node_command troupe_actors_node)
troupe_precompile(troupe optimized)
# Commands spend their time in the libraries below them, and -O1 compiles a third faster.
target_compile_options(troupe_actors_node_command PRIVATE $<$<CONFIG:Release>:-O1>)
set_target_properties(troupe PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
install(TARGETS troupe RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
