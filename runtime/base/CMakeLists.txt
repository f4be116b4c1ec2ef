find_library(ISAL_LIBRARY isal REQUIRED)
troupe_library(runtime/base
  LINK ${ISAL_LIBRARY})
