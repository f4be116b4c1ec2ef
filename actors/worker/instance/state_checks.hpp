// Whether an instance may run on the state that it has restored.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/state/state_store.hpp"
#include "runtime/worker/time/clocks.hpp"

namespace troupe::worker {

/// Fails if its topics do not have the number of instances among which the state is divided.
result<void> check_stored_homes(const instance_settings& instance, state_store& stores);

/// For state without committed offsets, whose last change was at `changed`. Fails with not_found if the inputs still
/// have records that it reflects. It reflects none of an input that has replaced another. `done` runs inside `self`.
void check_input_is_new(caf::event_based_actor* self, const instance_settings& instance, wall_instant changed,
                        const std::function<void(const result<void>&)>& done);

} // namespace troupe::worker
