# Only its headers are needed: the library is loaded on demand.
find_path(TROUPE_ROCKSDB_INCLUDE_DIR rocksdb/c.h)
if(NOT TROUPE_ROCKSDB_INCLUDE_DIR)
  message(FATAL_ERROR "RocksDB's headers were not found: install librocksdb-dev, or set TROUPE_ROCKSDB_INCLUDE_DIR")
endif()
troupe_library(actors/worker
  DEPENDS actors/client actors/interface actors/remote actors/scheduler actors/supervision runtime/base runtime/client runtime/memory runtime/metadata runtime/record
          runtime/security runtime/wire runtime/worker
  LINK spdlog::spdlog stdc++exp ${CMAKE_DL_LIBS}) # stdc++exp has std::stacktrace
if(TROUPE_SANITIZE MATCHES undefined)
  # The check would link to RocksDB's type information. Only the options of a linked target follow those of troupe_flags.
  add_library(troupe_no_vptr_check INTERFACE)
  target_compile_options(troupe_no_vptr_check INTERFACE -fno-sanitize=vptr)
  target_link_libraries(troupe_actors_worker PRIVATE $<BUILD_INTERFACE:troupe_no_vptr_check>)
endif()
target_include_directories(troupe_actors_worker SYSTEM PRIVATE ${TROUPE_ROCKSDB_INCLUDE_DIR})
