# The public headers: new_record.hpp producer_options.hpp producer.hpp, record_batch.hpp consumer_options.hpp consumer.hpp.
troupe_library(actors/client
  DEPENDS actors/interface actors/scheduler actors/supervision runtime/base runtime/record runtime/metadata
  LINK spdlog::spdlog)
