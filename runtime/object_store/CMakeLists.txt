find_library(PUGIXML_LIBRARY pugixml REQUIRED)
troupe_library(runtime/object_store
  DEPENDS runtime/base runtime/net runtime/security runtime/storage
  LINK ${PUGIXML_LIBRARY})
