find_package(Boost 1.74 REQUIRED COMPONENTS serialization)
troupe_library(runtime/metadata
  DEPENDS runtime/base
  LINK Boost::serialization re2)
