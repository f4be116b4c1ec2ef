find_library(ZLIB_LIBRARY z REQUIRED)
find_library(TROUPE_CCTZ_LIBRARY cctz REQUIRED)
find_library(TROUPE_XXHASH_LIBRARY xxhash REQUIRED)
include(private_lua)
troupe_library(actors/builtin
  DEPENDS actors/typed_records actors/worker config runtime/base runtime/metadata runtime/record runtime/schema runtime/schema_client
          runtime/security runtime/worker
  LINK re2 ${TROUPE_CCTZ_LIBRARY} ${TROUPE_SIMDJSON_LIBRARY} ${TROUPE_XXHASH_LIBRARY} ${ZLIB_LIBRARY} ${TROUPE_LUA})
