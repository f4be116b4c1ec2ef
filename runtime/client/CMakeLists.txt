find_library(RE2_LIBRARY re2 REQUIRED)
troupe_library(runtime/client
  DEPENDS runtime/base runtime/metadata runtime/record runtime/wire
  LINK ${RE2_LIBRARY})
