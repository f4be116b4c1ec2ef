#include "tests/simulation/links/link_driver.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t request_max_ms = 3'000;
constexpr std::int64_t attempt_interval_ms = 300;
constexpr std::int64_t with_faults_max_ms = 12'000;
/// A connection that had fallen silent times out first.
constexpr std::int64_t without_faults_max_ms = 60'000;

} // namespace

blocking_client::blocking_client(link_driver& driver, site& at, std::uint64_t seed)
    : sequential_client(at.parts(), "operator", seed), driver_(driver) {}

void blocking_client::wait() {
  hurry();
  if (!driver_.run_until([this] { return is_done(); }, request_max_ms))
    give_up();
}

link_driver::link_driver(const link_plan& wanted, bool verbose, bool messages)
    : drawn(wanted), world(drawn.seed, verbose, messages), first(world.add(drawn.first)),
      second(world.add(drawn.second)), faults(drawn, world, first, second) {
  world.report.note(drawn.to_string());
  for (auto* one : {&first, &second}) {
    auto client = std::make_unique<blocking_client>(*this, *one, world.random.next());
    clients_.push_back(client.get());
    one->clients.push_back(std::move(client));
  }
}

bool link_driver::run_until(const std::function<bool()>& is_done, std::int64_t limit_ms) {
  for (auto end_ms = world.clock.ms() + limit_ms; !failed() && world.clock.ms() < end_ms;) {
    auto was_job = world.turn().has_value();
    faults.after_turn();
    if (!was_job && is_done())
      return true;
  }
  return false;
}

void link_driver::run_for(std::int64_t time_ms) {
  run_until([] { return false; }, time_ms);
}

void link_driver::await(const std::string& what, const std::function<std::string()>& attempt, outcome otherwise) {
  const auto begin_ms = world.clock.ms();
  for (std::string before; !failed(); run_for(attempt_interval_ms)) {
    auto missing = attempt();
    if (missing.empty())
      return world.report.note("done: " + what);
    if (std::exchange(before, missing) != missing)
      world.report.note("waiting for " + what + ": " + missing);
    auto now = world.clock.ms();
    if (!healed_at_ms_ && now - begin_ms > with_faults_max_ms)
      heal();
    if (healed_at_ms_ && now - std::max(begin_ms, *healed_at_ms_) > without_faults_max_ms)
      world.report.fail(otherwise, what + ": " + missing);
  }
}

void link_driver::heal() {
  if (healed_at_ms_)
    return;
  healed_at_ms_ = world.clock.ms();
  first.faults.heal();
  second.faults.heal();
  faults.set_active(false);
}

void link_driver::resume_faults() {
  if (!std::exchange(healed_at_ms_, std::nullopt))
    return;
  world.report.note("faults resume");
  first.faults.resume();
  second.faults.resume();
  faults.set_active(true);
}

} // namespace troupe::simulation::cluster
