find_package(nlohmann_json REQUIRED)
# run_node.cpp stands in for the node, so that nothing here starts one.
troupe_test(cli
  ROOMS cli config runtime/metadata runtime/record runtime/share runtime/simulated runtime/wire
  LINK nlohmann_json::nlohmann_json)
# The commands use this file, and the library's copy would bring the real node with it.
target_sources(test-cli PRIVATE ${PROJECT_SOURCE_DIR}/actors/node/temporary_storage.cpp)
