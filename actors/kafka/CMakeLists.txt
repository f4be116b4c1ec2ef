set_source_files_properties(server/dispatch_table.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # for its memory
troupe_limit_groups(20)
troupe_library(actors/kafka
  DEPENDS runtime/mirror runtime/directories runtime/client runtime/security actors/security actors/interface runtime/base runtime/memory runtime/net runtime/object_store runtime/record runtime/wire runtime/metadata runtime/coordinator runtime/metrics runtime/share runtime/tier runtime/worker
          actors/scheduler actors/supervision
  LINK CAF::core spdlog::spdlog ${RE2_LIBRARY})
