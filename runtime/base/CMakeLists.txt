find_library(ISAL_LIBRARY isal REQUIRED)
troupe_library(runtime/base
  SOURCES bytes.cpp check.cpp clock.cpp crc32c.cpp cursor.cpp error.cpp near_word.cpp random.cpp text.cpp types.cpp
  LINK ${ISAL_LIBRARY})
