add_library(races-many-cpus MODULE many_cpus.cpp)
target_link_libraries(races-many-cpus PRIVATE troupe_flags)
set_target_properties(races-many-cpus PROPERTIES PREFIX "")
