#include "tests/simulation/cluster/stage.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

/// It takes about as long as everything else in a second.
constexpr std::int64_t look_interval_ms = 30'000;
/// As on machines that have been up for a while: no moment is 0, which some take for "none".
constexpr auto up_for = std::chrono::hours{1};
/// Who asked an actor that is gone ends at its own deadline; until then the actor system does not.
constexpr auto last_deadline = std::chrono::minutes{1};

caf::actor_system_config& for_testing(caf::actor_system_config& config) {
  config.set("scheduler.policy", caf::atom("testing"));
  return config;
}

} // namespace

stage::stage(std::uint64_t seed, bool verbose, bool messages)
    : shows_messages(messages), report(verbose), system(for_testing(config)), jobs(system),
      clock(jobs.scheduler().clock()), store(clock, seed ^ 0xb0c4e7), random(seed ^ 0x5eed) {
  jobs.scheduler().advance_time(up_for);
  store.bucket().before_put = [this](const std::string& key, const bytes& content) {
    report.note("store: put " + key);
    put_at_ms[key] = clock.ms();
    for (auto* one : running_)
      if (one->store_checks)
        one->store_checks->objects().before_put(key, content);
  };
  store.bucket().before_remove = [this](const std::string& key) {
    report.note("store: remove " + key);
    for (auto* one : running_)
      if (one->store_checks)
        one->store_checks->before_remove(key);
  };
}

site& stage::add(plan drawn) {
  constexpr int processes_per_site = 200;
  drawn.first_process = static_cast<int>(sites_.size()) * processes_per_site;
  return *running_.emplace_back(sites_.emplace_back(std::make_unique<site>(*this, std::move(drawn))).get());
}

void stage::retire(site& one) {
  one.clients.clear();
  one.cluster_checks = {};
  one.store_checks.reset();
  for (auto& node : one.nodes)
    one.faults.take_away(node->number(), true);
  one.on_image = [](const metadata::image_ptr&) {};
  std::erase(running_, &one);
}

void stage::shut_down() {
  for (auto& one : sites_) {
    one->network.on_send({}); // what the last actors say nobody is there to hear
    one->clients.clear();
    for (auto& node : one->nodes)
      node->crash(false);
  }
  while (jobs.run_one(random)) {
  }
  jobs.scheduler().advance_time(last_deadline);
  while (jobs.run_one(random)) {
  }
}

std::optional<int> stage::turn() {
  // A standalone node's clients never pause, so they interleave with its actors at every step, as do its faults.
  if (auto& first = sites_.front()->faults; pace().standalone && !first.is_healed() && random.one_in(250))
    first.strike();
  if (!random.one_in(pace().standalone ? 3 : 24))
    if (auto process = blocking.run_one(random)) {
      look_after(*process);
      return process;
    }
  if ((pace().standalone && random.one_in(10)) || !let_a_client_act())
    let_time_pass();
  return std::nullopt;
}

void stage::look_after(int process) {
  for (auto* one : running_)
    if (auto node = process - one->drawn.first_process; node >= 0 && node < std::ssize(one->nodes)) {
      one->nodes[static_cast<std::size_t>(node)]->settle();
      one->faults.look_after(node);
    }
}

bool stage::let_a_client_act() {
  for (auto* at : running_) {
    auto& clients = at->clients;
    auto first = clients.empty() ? 0 : random.below(clients.size());
    for (std::size_t i = 0; i < clients.size(); ++i) {
      auto& one = *clients[(first + i) % clients.size()];
      if (!one.wants_turn())
        continue;
      if (at->drawn.lost_connections && !at->faults.is_healed() && random.one_in(500))
        one.lose_a_connection();
      else
        one.step();
      return true;
    }
  }
  return false;
}

std::int64_t stage::next_ms() const {
  auto next = std::min(blocking.next_ms(), store.next_ms());
  for (const auto* at : running_) {
    next = std::min(next, at->faults.next_ms());
    for (const auto& one : at->clients)
      next = std::min(next, one->next_ms());
  }
  return next;
}

void stage::let_time_pass() {
  auto& scheduler = jobs.scheduler();
  auto was_idle = !jobs.has_job();
  using std::chrono::microseconds;
  if (pace().standalone) {
    if (pace().slow_nodes || was_idle)
      scheduler.advance_time(microseconds{1 + random.below(random.one_in(16) ? 2'000'000 : 12'000)});
  } else if (!was_idle) {
    if (pace().slow_nodes)
      scheduler.advance_time(microseconds{1 + random.below(400)});
  } else {
    caf::actor_clock::duration_type wait = std::chrono::milliseconds{std::max<std::int64_t>(next_ms() - clock.ms(), 1)};
    auto& alarms = scheduler.clock().schedule();
    if (!alarms.empty())
      wait = std::min(wait, alarms.begin()->first - scheduler.clock().now());
    scheduler.advance_time(std::max<caf::actor_clock::duration_type>(wait, microseconds{1}));
  }
  report.now(clock.ms());
  on_time();
  for (auto* one : running_)
    if (one->store_checks)
      one->store_checks->tick(was_idle);
  store.run_due();
  for (auto* one : running_)
    if (clock.ms() >= one->faults.next_ms())
      one->faults.tick();
  if (!pace().standalone && clock.ms() >= look_at_ms_) {
    look_at_ms_ = clock.ms() + look_interval_ms;
    for (auto* one : running_)
      one->look_at_disk(static_cast<int>(random.below(one->nodes.size())));
  }
}

run_result stage::sum_up(std::uint64_t records_seen) {
  run_result result;
  result.what = report.result();
  result.why = report.why();
  for (auto& one : sites_) {
    for (auto& node : one->nodes) {
      report.mix(node->disk().trace());
      result.lives += node->lives();
    }
    result.messages += one->network.delivered();
  }
  report.mix(jobs.jobs_run());
  result.trace = report.hash();
  result.jobs = jobs.jobs_run();
  result.virtual_ms = clock.ms() - std::chrono::milliseconds{up_for}.count();
  result.records = records_seen;
  result.features = features;
  result.exceptions = records.exceptions();
  return result;
}

} // namespace troupe::simulation::cluster
