troupe_library(actors/typed_records
  DEPENDS actors/worker runtime/base runtime/schema runtime/schema_client runtime/worker)
