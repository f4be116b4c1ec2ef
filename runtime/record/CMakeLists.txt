find_library(ZLIB_LIBRARY z REQUIRED)
find_library(SNAPPY_LIBRARY snappy REQUIRED)
find_library(LZ4_LIBRARY lz4 REQUIRED)
find_library(ZSTD_LIBRARY zstd REQUIRED)
troupe_library(runtime/record
  DEPENDS runtime/base
  LINK ${ZLIB_LIBRARY} ${SNAPPY_LIBRARY} ${LZ4_LIBRARY} ${ZSTD_LIBRARY})
