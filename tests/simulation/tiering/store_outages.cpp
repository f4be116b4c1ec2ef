#include "tests/simulation/tiering/store_outages.hpp"

namespace troupe::simulation::cluster {

store_outages::store_outages(const tiering_plan& drawn, stage& on) : plan_(drawn), stage_(on) {
  on.store.bucket().on_read = [&on](const std::string& key, objects::byte_range range) {
    for (auto* one : on.sites())
      if (one->store_checks)
        one->store_checks->on_read(key, range);
  };
}

void store_outages::tick() {
  constexpr std::int64_t store_timeout_ms = 5'000;
  if (stage_.clock.ms() < change_at_ms_)
    return;
  auto rate = [this](bool may) { return may && random_.one_in(2) ? 2 + random_.below(20) : 0; };
  auto& faults = stage_.store.bucket().faults;
  faults.latency_max_ms = 1 + static_cast<std::int64_t>(random_.below(rate(plan_.is_slow) > 0 ? 1'500 : 30));
  faults.is_down = plan_.has_outages && random_.one_in(5);
  faults.failure_one_in = rate(plan_.fails);
  faults.partial_remove_one_in = rate(plan_.fails);
  faults.late_put_one_in = rate(plan_.is_late);
  faults.unanswered_put_one_in = rate(plan_.is_late);
  faults.refuses_copies = plan_.fails && random_.one_in(3);
  faults.timeout_ms = store_timeout_ms;
  faults.late_put_max_ms = late_put_max_ms;
  std::string line = faults.is_down ? "store: down" : "store: up to " + std::to_string(faults.latency_max_ms) + " ms";
  for (auto* one : stage_.sites())
    for (const auto& node : one->nodes)
      if (node->store().is_disconnected = plan_.has_outages && random_.one_in(12); node->store().is_disconnected)
        line += ", unreachable for node " + std::to_string(node->id().value());
  stage_.report.note(line);
  change_at_ms_ = stage_.clock.ms() + static_cast<std::int64_t>(random_.below(random_.one_in(4) ? 25'000 : 5'000));
}

void store_outages::heal() {
  change_at_ms_ = INT64_MAX;
  stage_.store.bucket().faults = {.latency_max_ms = 5};
  for (auto* one : stage_.sites())
    for (const auto& node : one->nodes)
      node->store().is_disconnected = false;
}

} // namespace troupe::simulation::cluster
