troupe_library(runtime/schema_client DEPENDS runtime/base runtime/schema runtime/security)
