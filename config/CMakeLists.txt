# toml++ is used from its header, in the files that see TOML.
troupe_library(config
  DEPENDS runtime/directories runtime/security runtime/base runtime/metadata runtime/net runtime/object_store runtime/postgres)
install(DIRECTORY topologies DESTINATION ${CMAKE_INSTALL_DATADIR}/troupe FILES_MATCHING PATTERN "*.toml")
