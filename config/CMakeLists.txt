# toml++ is used from its header, in the files that see TOML.
troupe_library(config
  SOURCES admin_listener.cpp kafka_names.cpp kafka_properties.cpp listener.cpp load.cpp mistake.cpp
          node_checks.cpp node_reading.cpp option_listing.cpp option_table.cpp
          option_value.cpp quantity.cpp toml_text.cpp topology.cpp topology_derivation.cpp
  DEPENDS runtime/base)
install(DIRECTORY topologies DESTINATION ${CMAKE_INSTALL_DATADIR}/troupe FILES_MATCHING PATTERN "*.toml")
