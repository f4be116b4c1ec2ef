find_package(nlohmann_json REQUIRED)
troupe_library(runtime/mirror
  DEPENDS runtime/base runtime/client runtime/metadata runtime/metrics runtime/record runtime/replication runtime/security runtime/wire
  LINK nlohmann_json::nlohmann_json)

# The released name of report/.
add_library(troupe_runtime_links INTERFACE)
target_link_libraries(troupe_runtime_links INTERFACE troupe_runtime_mirror)
set_target_properties(troupe_runtime_links PROPERTIES EXPORT_NAME runtime_links)
install(TARGETS troupe_runtime_links EXPORT troupe)
