#include "actors/worker/any_thread/call_budget.hpp"

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/worker/calls/rate_limiter.hpp"

#include <mutex>

namespace troupe::worker {

namespace {

/// Below this, the input of an instance would mostly wait for its back-off.
constexpr std::size_t open_calls_min_bytes = 4 << 20;

struct process_call_budget {
  struct local_actor {
    int instances = 0;
    std::map<std::string, rate_limiter> rates; ///< by task
  };

  std::mutex mutex;
  call_limits limits;
  std::size_t instances_with_calls = 0;
  std::size_t attempts = 0;
  std::map<const placed_settings*, local_actor> actors;
};

process_call_budget& call_budget_of_process() {
  static auto& budget = *new process_call_budget; // never destroyed, because instances may outlive static objects
  return budget;
}

} // namespace

void set_call_budget(std::size_t attempts_max, std::size_t node_memory_bytes) {
  auto& budget = call_budget_of_process();
  const std::lock_guard lock{budget.mutex};
  budget.limits = {attempts_max > 0 ? attempts_max : SIZE_MAX, node_memory_bytes / 32, node_memory_bytes / 4};
}

call_budget_share::call_budget_share(const placed_settings& actor) : actor_(actor) {
  auto& budget = call_budget_of_process();
  const std::lock_guard lock{budget.mutex};
  ++budget.actors[&actor_].instances;
}

call_budget_share::~call_budget_share() {
  update(false, 0);
  auto& budget = call_budget_of_process();
  const std::lock_guard lock{budget.mutex};
  if (--budget.actors[&actor_].instances == 0)
    budget.actors.erase(&actor_);
}

call_limits call_budget_share::update(bool has_calls, std::size_t attempts) {
  if (!actor_.has_own_threads)
    return {};
  auto& budget = call_budget_of_process();
  const std::lock_guard lock{budget.mutex};
  const auto others = budget.instances_with_calls - (std::exchange(has_calls_, has_calls) ? 1 : 0);
  const auto attempts_of_others = budget.attempts - std::exchange(attempts_, attempts);
  budget.instances_with_calls = others + (has_calls ? 1 : 0);
  budget.attempts = attempts_of_others + attempts;
  const auto& all = budget.limits;
  return {std::min(all.attempts / (others + 1), all.attempts - std::min(all.attempts, attempts_of_others)),
          all.in_flight_bytes / (others + 1), std::max(all.open_bytes / (others + 1), open_calls_min_bytes)};
}

std::int64_t call_budget_share::reserve_start(const std::string& task, double rate_per_instance, std::int64_t now_ms) {
  auto& budget = call_budget_of_process();
  const std::lock_guard lock{budget.mutex};
  auto& actor = budget.actors[&actor_];
  return actor.rates[task].reserve(now_ms, rate_per_instance * actor.instances) - now_ms;
}

} // namespace troupe::worker
