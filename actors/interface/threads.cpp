#include "actors/interface/threads.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

#include <sched.h>
#include <sys/prctl.h>

namespace troupe {

namespace {

std::size_t cgroup_cpu_limit() {
  std::filesystem::path group = "/";
  std::ifstream memberships{"/proc/self/cgroup"};
  for (std::string line; std::getline(memberships, line);)
    if (line.starts_with("0::/"))
      group = line.substr(3);
  for (auto limit = SIZE_MAX;; group = group.parent_path()) {
    std::ifstream file{"/sys/fs/cgroup" + group.string() + "/cpu.max"};
    std::size_t quota = 0;
    std::size_t period = 0;
    if (file >> quota >> period && period > 0) // without a limit, the quota is "max"
      limit = std::min(limit, (quota + period - 1) / period);
    if (!group.has_relative_path())
      return limit;
  }
}

} // namespace

std::size_t available_cpus() {
  cpu_set_t allowed;
  std::size_t cpus = std::thread::hardware_concurrency();
  if (::sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    cpus = static_cast<std::size_t>(CPU_COUNT(&allowed));
  return std::max<std::size_t>(1, std::min(cpus, cgroup_cpu_limit()));
}

void name_thread(const std::string& name) { ::prctl(PR_SET_NAME, name.c_str()); }

} // namespace troupe
