troupe_test(kafka_admin SOURCES brokers.cpp configs.cpp elsewhere.cpp features.cpp fetches.cpp groups.cpp partitions.cpp racks.cpp topics.cpp whole_node.cpp
  ROOMS actors/kafka actors/testing actors/interface runtime/wire runtime/metadata runtime/base)
