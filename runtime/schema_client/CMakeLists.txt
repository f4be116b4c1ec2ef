find_library(TROUPE_SIMDJSON_LIBRARY simdjson REQUIRED)
troupe_library(runtime/schema_client DEPENDS runtime/base runtime/schema runtime/security LINK re2 ${TROUPE_SIMDJSON_LIBRARY})
