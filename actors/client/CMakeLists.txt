# The public headers: new_record.hpp producer_options.hpp producer.hpp, record_batch.hpp consumer_options.hpp consumer.hpp.
troupe_library(actors/client
  SOURCES consumer_actor.cpp consumer_core.cpp consumer_options.cpp credit_ledger.cpp delivery_queue.cpp
          handout_ledger.cpp new_record.cpp outgoing_batch.cpp partition_reader.cpp producer_actor.cpp producer_core.cpp
          producer_options.cpp record_batch.cpp retry_pause.cpp send_gate.cpp wait_permit.cpp
  DEPENDS actors/interface actors/scheduler actors/supervision runtime/base runtime/record runtime/metadata
  LINK spdlog::spdlog)
