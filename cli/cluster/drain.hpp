// Waiting for a broker to be drained.
#pragma once

#include "cli/common/progress.hpp"
#include "cli/common/session.hpp"

namespace troupe::command {

/// Waits until the drained broker has no replicas. Fails on a signal, if the drain is taken back or cannot go on, or if
/// it makes no progress for `give_up_ms`.
result<void> wait_until_drained(admin_client& client, std::int32_t broker, std::int64_t give_up_ms, progress& shown);

} // namespace troupe::command
