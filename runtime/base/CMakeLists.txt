find_library(ISAL_LIBRARY isal REQUIRED)
find_library(TROUPE_CCTZ_LIBRARY cctz REQUIRED)
find_path(TROUPE_UTFCPP_INCLUDE_DIR utf8.h PATH_SUFFIXES utf8cpp)
if(NOT TROUPE_UTFCPP_INCLUDE_DIR)
  message(FATAL_ERROR "utf8.h was not found: install libutfcpp-dev, or set TROUPE_UTFCPP_INCLUDE_DIR")
endif()
troupe_library(runtime/base
  LINK ${ISAL_LIBRARY} ${TROUPE_CCTZ_LIBRARY})
target_include_directories(troupe_runtime_base SYSTEM PUBLIC $<BUILD_INTERFACE:${TROUPE_UTFCPP_INCLUDE_DIR}>)
