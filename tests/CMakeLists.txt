add_library(test-main OBJECT main.cpp support/paths.cpp)
target_link_libraries(test-main PRIVATE troupe_flags CAF::core)
target_include_directories(test-main SYSTEM BEFORE INTERFACE support/override)
troupe_precompile(test-main unoptimized)
set_source_files_properties(support/paths.cpp PROPERTIES
  COMPILE_DEFINITIONS "TROUPE_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\";TROUPE_BUILD_DIR=\"${PROJECT_BINARY_DIR}\"")

troupe_add_subdirectories()
