# What the command line and the console share: the cluster's problems, and the previews of changes.
find_package(nlohmann_json REQUIRED)
troupe_library(actors/operations
  DEPENDS actors/admin_client actors/application actors/interface config runtime/base runtime/client runtime/metadata runtime/mirror runtime/net runtime/schema
          runtime/schema_client runtime/security runtime/topology runtime/wire
  LINK nlohmann_json::nlohmann_json)
