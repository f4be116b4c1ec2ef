find_library(ZLIB_LIBRARY z REQUIRED)
troupe_library(actors/builtin
  DEPENDS actors/typed_records actors/worker config runtime/base runtime/metadata runtime/schema runtime/schema_client
          runtime/security runtime/worker
  LINK re2 ${ZLIB_LIBRARY})
