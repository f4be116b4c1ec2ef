// Whether an instance may run on the state that it has restored.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/instance/restore_progress.hpp"
#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

/// Fails if its topics do not have the number of instances among which the state is divided.
result<void> check_stored_homes(const instance_settings& instance, state_store& stores);

/// For state that does not match the offsets of the instance's inputs. Fails with not_found if those inputs may have
/// records that it has counted. It has counted none of an input that has replaced another. `done` runs inside `self`.
void check_input_is_new(caf::event_based_actor* self, const instance_settings& instance,
                        const restore_progress& restored, const std::function<void(const result<void>&)>& done);

} // namespace troupe::worker
