find_package(Boost 1.74 REQUIRED COMPONENTS serialization)
troupe_library(runtime/metadata
  SOURCES broker_config.cpp broker_config_table.cpp broker_watch.cpp brokers.cpp commands_archive.cpp config_option.cpp configs.cpp
          controller_core.cpp feature_control.cpp features.cpp image.cpp internal_topic_growth.cpp
          partition_change.cpp partitions.cpp placement.cpp reassignments.cpp records.cpp
          spreading.cpp topic_config.cpp topic_config_table.cpp topic_name.cpp topics.cpp
  DEPENDS runtime/base
  LINK Boost::serialization)
