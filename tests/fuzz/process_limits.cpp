// Whatever /proc and the cgroup files hold, the limits are positive and give a usable memory plan.
#include "runtime/memory/memory_plan.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <sstream>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::istringstream input{std::string{reinterpret_cast<const char*>(data), std::min<std::size_t>(size, 2'000)}};
  auto next_file = [&input](const std::string&) {
    std::string content;
    std::getline(input, content, '|');
    return content;
  };
  auto found = troupe::memory::read_process_limits(next_file);
  CHECK(found.cgroup_bytes.value_or(1) > 0 && found.cpus.value_or(1) > 0);
  auto spare = troupe::memory::read_spare_bytes(found, next_file);
  CHECK(!found.cgroup_bytes || spare <= found.cgroup_bytes);
  auto plan = troupe::memory::plan_memory({}, found);
  CHECK(plan.cache_bytes >= 0 && plan.cache_bytes <= plan.budget_bytes);
  return 0;
}
