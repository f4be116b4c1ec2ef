// How many threads to start, and what to call them.
#pragma once

#include <cstddef>
#include <string>

namespace troupe {

/// The CPUs that this process may use, by its affinity mask and the CPU quota of its cgroup. At least 1.
std::size_t available_cpus();

/// Names the calling thread for top, perf and debuggers. Linux keeps 15 characters.
void name_thread(const std::string& name);

} // namespace troupe
