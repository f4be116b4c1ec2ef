// Inputs and settings for the tests of the step machine.
#pragma once

#include "runtime/worker/instance/queue_machine.hpp"
#include "runtime/worker/instance/stream_machine.hpp"

namespace troupe::test {

inline const client::named_partition step_input{"in", partition_id{0}};

inline client::record_batch step_batch(std::int64_t first, std::int64_t count) {
  const std::vector records(static_cast<std::size_t>(count), client::make_record("value"));
  return client::make_batch(step_input.topic, step_input.partition, offset{first}, records).value();
}

/// The id of a delivery is its offset plus one.
inline client::acquired_record step_delivery(std::int64_t record_offset, std::int16_t delivery_count = 1) {
  auto batch = step_batch(record_offset, 1);
  return {static_cast<std::uint64_t>(record_offset) + 1, delivery_count, batch, batch.begin()};
}

/// With dead letters after three attempts.
inline worker::step_settings step_settings_for(bool is_queue, std::size_t concurrency = 0) {
  auto history = std::make_shared<worker::instance_history>(
      worker::failure_policy{.max_attempts = 3, .is_queue = is_queue}, worker::crash_policy{3, true},
      std::make_shared<worker::status_table::entry>());
  return {.actor = "a",
          .history = std::move(history),
          .trials = std::make_shared<worker::trial_gate>(),
          .commit_interval_ms = is_queue ? 0 : 100,
          .has_dead_letter_topic = true,
          .concurrency = concurrency};
}

} // namespace troupe::test
