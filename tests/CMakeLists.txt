add_library(test-main OBJECT main.cpp support_cpp/paths.cpp)
target_link_libraries(test-main PRIVATE troupe_flags CAF::core)
troupe_precompile(test-main unoptimized)
set_source_files_properties(support_cpp/paths.cpp PROPERTIES
  COMPILE_DEFINITIONS "TROUPE_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\";TROUPE_BUILD_DIR=\"${PROJECT_BINARY_DIR}\"")

file(GLOB rooms RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS */CMakeLists.txt)
foreach(file ${rooms})
  get_filename_component(room ${file} DIRECTORY)
  add_subdirectory(${room})
endforeach()
