find_library(RE2_LIBRARY re2 REQUIRED)
troupe_library(runtime/coordinator
  DEPENDS runtime/base runtime/record
  LINK ${RE2_LIBRARY})
