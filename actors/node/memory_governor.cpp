#include "actors/node/memory_governor.hpp"

#include "runtime/memory/free_memory.hpp"

#include <caf/send.hpp>
#include <malloc.h>
#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::int64_t spare_memory_interval_ms = 200;
constexpr std::int64_t over_budget_warning_interval_ms = 600'000;

} // namespace

// Batches come and go by the megabyte, and returning each one to the system would cost a page fault per 4 KiB. But
// malloc_trim() leaves the free top of each thread's arena alone, so that must stay small relative to the budget.
memory_governor::memory_governor(std::shared_ptr<node_memory> pools)
    : pools_(std::move(pools)), control_(pools_->plan) {
  memory::keep_free_memory(static_cast<int>(std::min<std::int64_t>(pools_->plan.budget_bytes / 48, limits::gib)));
  if (auto limit = pools_->process.cgroup_bytes; limit && pools_->plan.budget_bytes > *limit)
    spdlog::warn("node: memory_bytes is {} MiB, but the cgroup allows only {} MiB: the kernel may kill the node",
                 pools_->plan.budget_bytes >> 20, *limit >> 20);
}

std::int64_t memory_governor::tick(std::int64_t now_ms) {
  auto seen = sample(now_ms);
  if (now_ms >= read_spare_at_ms_) {
    read_spare_at_ms_ = now_ms + spare_memory_interval_ms;
    seen.spare_bytes = memory::read_spare_bytes(pools_->process);
  }
  if (control_.observe(seen))
    trim(now_ms);
  pools_->cache->limit_with_unflushed(control_.log_limit_bytes());
  for (const auto& demand : pools_->cache->reclaim())
    if (auto holder = caf::actor_cast<partition_internal>(demand.from))
      caf::anon_send(holder, give_back_memory{demand.size_bytes});
  return control_.interval_ms();
}

memory::memory_sample memory_governor::sample(std::int64_t now_ms) const {
  return {now_ms, memory::read_resident_bytes(), pools_->cache->used_bytes() + pools_->unflushed->used_bytes()};
}

void memory_governor::trim(std::int64_t now_ms) {
  ::malloc_trim(0);
  pools_->trims.add();
  auto seen = sample(now_ms);
  control_.trimmed(seen);
  if (seen.resident_bytes - pools_->cache->used_bytes() <= pools_->plan.budget_bytes || now_ms < warn_at_ms_)
    return;
  warn_at_ms_ = now_ms + over_budget_warning_interval_ms;
  spdlog::warn("node: {} MiB are resident, and emptying the cache cannot meet the memory budget of {} MiB: raise "
               "memory_bytes, or use fewer partitions, connections or actors",
               seen.resident_bytes >> 20, pools_->plan.budget_bytes >> 20);
}

} // namespace troupe
