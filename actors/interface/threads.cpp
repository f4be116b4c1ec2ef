#include "actors/interface/threads.hpp"

#include "runtime/memory/process_limits.hpp"

#include <algorithm>
#include <thread>

#include <sched.h>
#include <sys/prctl.h>

namespace troupe {

std::size_t available_cpus() {
  cpu_set_t allowed;
  std::size_t cpus = std::thread::hardware_concurrency();
  if (::sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    cpus = static_cast<std::size_t>(CPU_COUNT(&allowed));
  if (auto quota = memory::read_process_limits().cpus)
    cpus = std::min(cpus, static_cast<std::size_t>(*quota));
  return std::max<std::size_t>(1, cpus);
}

void name_thread(const std::string& name) { ::prctl(PR_SET_NAME, name.c_str()); }

} // namespace troupe
