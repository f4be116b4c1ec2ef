// The only actor that calls the user's code. It runs one step at a time and returns it to the processor.
#pragma once

#include "actors/worker/call_state.hpp"
#include "actors/worker/crash_guard.hpp"

#include <troupe/handler.hpp>

#include <caf/all.hpp>

namespace troupe::worker {

struct handler_step {
  enum class kind : std::uint8_t { start, assignment, records, timers, flush, stop };

  kind what = kind::start;
  client::partition_set partitions{};   ///< assignment: all that are owned now
  std::optional<batch_cursor> cursor{}; ///< records: returns at the first one that is not handled
  failed_records dead_letters{};        ///< without a dead-letter topic they are dropped
  std::uint64_t records_max = UINT64_MAX;
  std::int64_t end_offset = INT64_MAX; ///< of the first record to leave

  // Results.
  std::optional<handler_failure> failure{}; ///< the call was rolled back and the handler destroyed
  bool has_flush = false;
  std::uint64_t handled = 0;
  std::uint64_t dead_lettered = 0;
  std::map<client::named_partition, offset> starts{}; ///< returned by assigned()
};

/// To the processor. The process ends when all copies of `report` are gone, or after crash_grace_ms.
struct handler_crashed {
  const call_state* of = nullptr;
  std::optional<client::named_partition> input{}; ///< empty outside a record
  std::int64_t record_offset = 0;
  crash_report report{};
};

struct handler_host_settings {
  handler_type type;
  std::shared_ptr<call_state> state;
  caf::actor processor;
  bool has_own_thread = true;
};

caf::actor spawn_handler_host(caf::actor_system& system, handler_host_settings settings);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::handler_step)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::handler_crashed)
