# The cluster's problems, and the plans and steps of changes. The command line, the console and `apply` only show them.
find_package(nlohmann_json REQUIRED)
troupe_library(actors/operations
  DEPENDS actors/admin_client actors/application actors/builtin actors/interface actors/worker config runtime/base runtime/client runtime/metadata runtime/mirror runtime/net runtime/schema
          runtime/schema_client runtime/security runtime/topology runtime/wire
          runtime/coordinator runtime/object_store runtime/record runtime/registry runtime/storage runtime/tier runtime/worker
  LINK nlohmann_json::nlohmann_json)
