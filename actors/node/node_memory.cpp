#include "actors/node/node_memory.hpp"

#include "actors/kafka/server/session.hpp"
#include "actors/tier/tier_service.hpp"
#include "runtime/memory/producer_pool.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

memory::memory_plan memory_plan_of(const config::node_options& options, const memory::process_limits& process) {
  auto cleaner_bytes = options.log_cleaner_dedupe_buffer_size;
  if (cleaner_bytes == config::node_options{}.log_cleaner_dedupe_buffer_size)
    cleaner_bytes = 0;
  auto plan = memory::plan_memory(
      {options.memory_bytes, options.cache_bytes, cleaner_bytes, !options.object_store.empty()}, process);
  spdlog::info("node: memory budget of {} MiB, from {}; up to {} MiB of it for the cache", plan.budget_bytes >> 20,
               plan.source, plan.cache_bytes >> 20);
  if (plan.cache_bytes < options.cache_bytes)
    spdlog::warn("node: cache_bytes is {} MiB, but the memory budget leaves only {} MiB: raise memory_bytes",
                 options.cache_bytes >> 20, plan.cache_bytes >> 20);
  return plan;
}

std::shared_ptr<kafka::byte_budget> client_budget_of(const memory::memory_plan& plan) {
  auto budget = std::make_shared<kafka::byte_budget>();
  budget->requests = std::make_shared<kafka::request_memory>(static_cast<std::size_t>(plan.request_bytes));
  budget->limit = 2 * static_cast<std::size_t>(plan.request_bytes); // also counts requests that need no admission
  budget->unsent_limit = static_cast<std::size_t>(plan.response_bytes) / 2;
  budget->producers = std::make_shared<memory::producer_pool>(plan.producer_bytes);
  return budget;
}

std::shared_ptr<catch_up_window> catch_up_window_of(const memory::memory_plan& plan) {
  auto per_peer = std::min<std::int64_t>(plan.replication_bytes / 2, 64 * limits::mib);
  return std::make_shared<catch_up_window>(per_peer, plan.replication_bytes, plan.replication_bytes);
}

unflushed_budget::observer write_throttle(std::shared_ptr<kafka::byte_budget> clients, disk_wait_ptr disk,
                                          const clock_port& clock) {
  return [clients = std::move(clients), disk = std::move(disk), &clock](write_pressure now) {
    clients->requests->set_paused(now == write_pressure::wait);
    disk->unflushable_since_ns = now == write_pressure::refuse ? clock.monotonic_ns() : 0;
  };
}

void collect_producers(const memory::producer_pool& pool, metrics::sink& to) {
  to.gauge("troupe_producer_states", "Idempotent producers that replicas remember, counted once for each replica.",
           static_cast<double>(pool.producers()));
  to.counter("troupe_producer_evictions_total", "Idle producers that a replica forgot early to free memory.",
             static_cast<double>(pool.evictions));
  to.counter("troupe_producer_refusals_total", "Batches of new producers that were refused for lack of memory.",
             static_cast<double>(pool.refusals));
  if (to.family("troupe_producer_recent_states", metrics::family_kind::gauge,
                "Remembered producers that this node has accepted as a leader, for the 16 users with the most."))
    for (const auto& [user, count] : pool.users())
      to.sample({{"user", user}}, static_cast<double>(count));
}

} // namespace

node_memory::node_memory(const config::node_options& options, const clock_port& clock)
    : process(memory::read_process_limits()), plan(memory_plan_of(options, process)), clients(client_budget_of(plan)),
      unflushed(std::make_shared<unflushed_budget>(plan.unflushed_bytes, write_throttle(clients, disk, clock))),
      cache(std::make_shared<cache_budget>(plan.cache_bytes, unflushed)), catching_up(catch_up_window_of(plan)),
      catching_up_slowly(catch_up_window_of(plan)), streaming(catch_up_window_of(plan)) {
  cache->limit_with_unflushed(plan.log_bytes);
}

void node_memory::limit(node_sizes& sizes) const {
  auto read_bytes = static_cast<std::size_t>(plan.read_bytes);
  if (sizes.reading.cache_bytes == node_sizes{}.reading.cache_bytes)
    sizes.reading.cache_bytes = read_bytes;
  sizes.segments.last_blocks_bytes = std::min(sizes.segments.last_blocks_bytes, read_bytes / 2);
  sizes.log.packs_producers = true;
  auto spool_files = static_cast<std::size_t>(plan.unflushed_bytes) / sizes.spool.file_bytes;
  sizes.spool.files_max = std::min(sizes.spool.files_max, std::max<std::size_t>(spool_files, 2));
  sizes.compaction.memory_bytes = static_cast<std::size_t>(plan.cleaner_bytes);
}

void node_memory::collect(const tier_resources* tier, metrics::sink& to) const {
  const auto& requests = *clients->requests;
  auto sample = [&to](const char* pool, auto size_bytes) {
    to.sample({{"pool", pool}}, static_cast<double>(size_bytes));
  };
  to.gauge("troupe_memory_budget_bytes", "The memory budget of the node.", static_cast<double>(plan.budget_bytes));
  if (to.family("troupe_memory_pool_bytes", metrics::family_kind::gauge, "Memory in use, by pool.")) {
    sample("cache", cache->used_bytes());
    sample("unflushed", unflushed->used_bytes());
    sample("producers", clients->producers->used_bytes());
    sample("requests", requests.used_bytes());
    sample("responses", clients->unsent.load());
    sample("replication", catching_up->total_bytes() + catching_up_slowly->total_bytes() + streaming->total_bytes());
    if (tier) {
      sample("uploads", tier->uploads->used_bytes());
      sample("downloads", tier->board->cached_bytes.value());
    }
  }
  if (to.family("troupe_memory_pool_limit_bytes", metrics::family_kind::gauge, "The current limit of each pool.")) {
    sample("cache", cache->current_limit_bytes());
    sample("unflushed", plan.unflushed_bytes);
    sample("producers", plan.producer_bytes);
    sample("requests", plan.request_bytes);
    sample("responses", plan.response_bytes);
    sample("replication", plan.replication_bytes);
    sample("readers", plan.read_bytes);
    sample("cleaner", plan.cleaner_bytes);
    if (tier) {
      sample("uploads", plan.upload_bytes);
      sample("downloads", plan.download_bytes);
    }
  }
  collect_producers(*clients->producers, to);
  to.gauge("troupe_memory_waiting_requests", "Requests that are waiting for memory.",
           static_cast<double>(requests.waiting()));
  to.counter("troupe_memory_request_waits_total", "Requests that had to wait for memory.",
             static_cast<double>(requests.waits()));
  to.counter("troupe_memory_trims_total", "Times that free heap memory was returned to the system.",
             static_cast<double>(trims.value()));
}

} // namespace troupe
