// The id that tells an instance's effects on another system from those of an earlier run. It is a row of a reserved
// table, so it commits with the state, and ends only with it.
#pragma once

#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

/// 16 hexadecimal digits.
std::optional<std::string> find_run_id(state_store& stores);
/// Stores `random` as the id, unless there is one. Only between calls of the handler. Error: no_space.
result<void> ensure_run_id(state_store& stores, std::uint64_t random);

/// Whether the stores hold anything but the run id.
bool has_handler_state(state_store& stores);

} // namespace troupe::worker
