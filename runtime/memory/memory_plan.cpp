#include "runtime/memory/memory_plan.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::memory {

namespace {

constexpr auto mib = static_cast<std::int64_t>(limits::mib);
/// Older records are read from the page cache, which the kernel can take back.
constexpr auto default_cache_max_bytes = 128 * mib;
constexpr auto default_log_max_bytes = 320 * mib;
/// A small share of any other pool only slows clients down, but this one would make them wait for minutes.
constexpr auto producer_min_bytes = 16 * mib;

memory_plan choose_budget(const memory_settings& settings, const process_limits& process) {
  if (settings.budget_bytes > 0)
    return {settings.budget_bytes, "memory_bytes"};
  // The kernel charges socket buffers, inodes and page tables to the cgroup too.
  if (process.cgroup_bytes)
    return {*process.cgroup_bytes / 4 * 3, "the cgroup's limit"};
  auto of_machine = std::max(process.machine_bytes / 4, 256 * mib);
  constexpr auto largest = INT64_MAX / 10; // two of them, times five, still fit
  auto of_options = (std::min(settings.cache_bytes, largest) + std::min(settings.cleaner_bytes, largest)) * 5 / 2;
  if (of_options > of_machine)
    return {of_options, "cache_bytes and log_cleaner_dedupe_buffer_size"};
  return {of_machine, "the machine's memory"};
}

} // namespace

memory_plan plan_memory(const memory_settings& settings, const process_limits& process) {
  auto plan = choose_budget(settings, process);
  auto budget = plan.budget_bytes;
  plan.request_bytes = std::min(budget / 12, 512 * mib);
  plan.response_bytes = std::min(budget / 8, 512 * mib);
  plan.replication_bytes = std::min(budget / 16, 256 * mib);
  plan.read_bytes = std::min(budget / 16, 64 * mib);
  plan.cleaner_bytes = settings.cleaner_bytes > 0 ? settings.cleaner_bytes : std::min(budget / 16, 128 * mib);
  plan.unflushed_bytes = std::min(budget / 4, default_log_max_bytes);
  if (settings.has_object_store)
    plan.upload_bytes = plan.download_bytes = std::min(budget / 16, 256 * mib);
  // A sixth is left for code, metadata, actors and the allocator.
  auto rest = budget - budget / 6 - plan.request_bytes - plan.response_bytes - plan.replication_bytes - plan.read_bytes
              - plan.cleaner_bytes - plan.upload_bytes - plan.download_bytes;
  plan.producer_bytes = std::max(std::clamp(rest - plan.unflushed_bytes, budget / 8, budget / 3), producer_min_bytes);
  if (settings.cache_bytes == 0)
    rest = std::min(rest, default_log_max_bytes);
  plan.log_bytes = std::max(rest, plan.unflushed_bytes);
  plan.cache_bytes =
      std::min(settings.cache_bytes > 0 ? settings.cache_bytes : default_cache_max_bytes, plan.log_bytes);
  return plan;
}

} // namespace troupe::memory
