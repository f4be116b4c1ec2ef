# Only its headers are needed: the library is loaded on demand.
find_path(TROUPE_ROCKSDB_INCLUDE_DIR rocksdb/c.h)
if(NOT TROUPE_ROCKSDB_INCLUDE_DIR)
  message(FATAL_ERROR "RocksDB's headers were not found: install librocksdb-dev, or set TROUPE_ROCKSDB_INCLUDE_DIR")
endif()
troupe_library(actors/worker
  DEPENDS actors/client actors/interface actors/remote actors/scheduler actors/supervision runtime/base runtime/client runtime/metadata runtime/record
          runtime/security runtime/wire runtime/worker
  LINK spdlog::spdlog ${CMAKE_DL_LIBS})
if(TROUPE_SANITIZE MATCHES undefined)
  target_compile_options(troupe_actors_worker PRIVATE -fno-sanitize=vptr) # it would link to RocksDB's type information
endif()
target_include_directories(troupe_actors_worker SYSTEM PRIVATE ${TROUPE_ROCKSDB_INCLUDE_DIR})
