add_library(test-main OBJECT main.cpp support/paths.cpp)
target_link_libraries(test-main PRIVATE troupe_flags CAF::core)
target_include_directories(test-main SYSTEM BEFORE INTERFACE support/override)
troupe_precompile(test-main unoptimized)
set_source_files_properties(support/paths.cpp PROPERTIES
  COMPILE_DEFINITIONS "TROUPE_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\";TROUPE_BUILD_DIR=\"${PROJECT_BINARY_DIR}\"")

add_compile_options(-Wno-unused-result) # a test often ignores the result of a step whose effect it checks
troupe_add_subdirectories()
