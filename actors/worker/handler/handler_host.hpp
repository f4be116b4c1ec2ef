// The only actor that calls the user's code. It runs one step at a time and returns it to the owner.
#pragma once

#include "actors/worker/any_thread/crash_guard.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "actors/worker/handler/prepare_pool.hpp"
#include "runtime/worker/instance/handler_step.hpp"

#include <troupe/handler.hpp>

#include <caf/all.hpp>

namespace troupe::worker {

/// To the owner. The process ends when all copies of `report` are gone, or after crash_grace_ms.
struct handler_crashed {
  const call_state* of = nullptr;
  std::optional<client::named_partition> input{}; ///< empty outside a record
  std::int64_t record_offset = 0;
  crash_report report{};
  bool is_in_prepare = false; ///< which also runs between steps
  std::uint64_t timer = 0;    ///< as in handler_failure
};

struct handler_host_settings {
  handler_type type;
  std::shared_ptr<call_state> state;
  caf::actor owner;                         ///< the instance, consumer or queue worker that sends the steps
  bool has_own_thread = true;               ///< false: it runs on the scheduler, as in a simulation
  std::shared_ptr<prepare_pool> prepared{}; ///< null: prepare() is called at the record's turn
};

caf::actor spawn_handler_host(caf::actor_system& system, handler_host_settings settings);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::handler_step)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::handler_crashed)
