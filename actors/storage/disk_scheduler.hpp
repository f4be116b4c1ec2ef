// The io_scheduler of a node with real threads: applies background_window and bypass_policy to measured times.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"

namespace troupe {

/// `clock` outlives all I/O.
storage::io_scheduler_ptr make_disk_scheduler(const clock_port& clock);

} // namespace troupe
