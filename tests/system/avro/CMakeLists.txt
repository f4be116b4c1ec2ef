# Run by `make ecosystem`, which has Java.
add_executable(avro-cases EXCLUDE_FROM_ALL cases.cpp ${PROJECT_SOURCE_DIR}/tests/unit/runtime/schema_formats/random_avro.cpp)
target_link_libraries(avro-cases PRIVATE troupe_runtime_schema)
