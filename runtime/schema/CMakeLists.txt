find_package(nlohmann_json REQUIRED)
find_library(TROUPE_PROTOBUF_LIBRARY protobuf REQUIRED)
find_path(TROUPE_PROTOBUF_INCLUDE_DIR google/protobuf/compiler/parser.h)
if(NOT TROUPE_PROTOBUF_INCLUDE_DIR)
  message(FATAL_ERROR "Protobuf's parser.h was not found: install libprotoc-dev, or set TROUPE_PROTOBUF_INCLUDE_DIR")
endif()
troupe_library(runtime/schema
  DEPENDS runtime/base
  LINK nlohmann_json::nlohmann_json re2 ${TROUPE_PROTOBUF_LIBRARY})
target_include_directories(troupe_runtime_schema SYSTEM PUBLIC $<BUILD_INTERFACE:${TROUPE_PROTOBUF_INCLUDE_DIR}>)
