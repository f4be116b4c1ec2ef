troupe_test(metadata OPTIMIZE
  SOURCES broker_life.cpp brokers.cpp cluster.cpp cluster_model.cpp cluster_model_checks.cpp commands_archive.cpp configs.cpp
          create_topics.cpp elections.cpp features.cpp image.cpp internal_topic_growth.cpp persistent_map.cpp placement.cpp reassignments.cpp records.cpp replay.cpp
          spreading.cpp topic_config.cpp topics.cpp
  ROOMS runtime/metadata)

add_test(NAME metadata/mutants-apply COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(metadata/mutants-apply PROPERTIES LABELS runtime)
