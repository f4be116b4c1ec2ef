find_library(ZLIB_LIBRARY z REQUIRED)
find_library(TROUPE_CCTZ_LIBRARY cctz REQUIRED)
find_library(TROUPE_XXHASH_LIBRARY xxhash REQUIRED)
# Only its headers are needed: the library is loaded on demand.
find_path(TROUPE_LIBPQ_INCLUDE_DIR libpq-fe.h PATH_SUFFIXES postgresql)
if(NOT TROUPE_LIBPQ_INCLUDE_DIR)
  message(FATAL_ERROR "libpq's headers were not found: install libpq-dev, or set TROUPE_LIBPQ_INCLUDE_DIR")
endif()
include(private_lua)
troupe_library(actors/builtin
  DEPENDS actors/typed_records actors/worker config runtime/base runtime/metadata runtime/record runtime/schema runtime/schema_client
          runtime/object_store runtime/postgres runtime/security runtime/worker
  LINK re2 ${TROUPE_CCTZ_LIBRARY} ${TROUPE_SIMDJSON_LIBRARY} ${TROUPE_XXHASH_LIBRARY} ${ZLIB_LIBRARY} ${TROUPE_LUA} ${CMAKE_DL_LIBS})
target_include_directories(troupe_actors_builtin SYSTEM PRIVATE ${TROUPE_LIBPQ_INCLUDE_DIR})
