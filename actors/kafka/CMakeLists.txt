troupe_library(actors/kafka
  SOURCES cluster_handler.cpp configs_handler.cpp describe_topics_handler.cpp connection.cpp features_handler.cpp fetch_handler.cpp fetch_sessions.cpp group_offsets_handler.cpp groups_handler.cpp handlers.cpp kafka_listener.cpp kafka_metrics.cpp members_handler.cpp metadata_handler.cpp
          offsets_handler.cpp partitions_handler.cpp produce_handler.cpp producer_id_handler.cpp producer_ids.cpp quorum_handler.cpp records_handler.cpp session.cpp topics_handler.cpp voters_handler.cpp
  DEPENDS actors/interface runtime/base runtime/record runtime/wire runtime/metadata runtime/coordinator runtime/metrics
  LINK CAF::io spdlog::spdlog)
