file(GLOB_RECURSE features RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS features/*.cpp)
troupe_library(actors/partition EXCEPT ${features}
  DEPENDS runtime/directories actors/interface actors/storage actors/tier actors/supervision actors/scheduler runtime/base runtime/memory runtime/record runtime/registry runtime/replication runtime/storage runtime/metadata runtime/metrics runtime/tier
  LINK spdlog::spdlog)

# The features are grouped apart, so that a change to one of them does not rebuild the core.
add_library(partition-features OBJECT ${features})
target_link_libraries(partition-features PRIVATE troupe_flags)
troupe_group_sources(partition-features)
troupe_precompile(partition-features optimized)
target_sources(troupe_actors_partition PRIVATE $<TARGET_OBJECTS:partition-features>)
