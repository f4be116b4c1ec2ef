// Preloaded into a node: reports 16 CPUs, so that every pool of threads gets the size that it has on such a machine.

#include <cstddef>

#include <sched.h>

extern "C" int sched_getaffinity(pid_t /*pid*/, std::size_t size, cpu_set_t* allowed) noexcept {
  constexpr std::size_t cpus = 16;
  CPU_ZERO_S(size, allowed);
  for (std::size_t cpu = 0; cpu < cpus; ++cpu)
    CPU_SET_S(cpu, size, allowed);
  return 0;
}
