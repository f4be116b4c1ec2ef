#include "actors/testing/simulated_process.hpp"

#include "runtime/metrics/warning_board.hpp"

namespace troupe::testing {

config::node_options on_small_disk(config::node_options node) {
  config::node_options defaults;
  node.data_directory = "data";
  if (node.journal_file_bytes == defaults.journal_file_bytes)
    node.journal_file_bytes = static_cast<std::int64_t>(32 * limits::mib);
  if (node.cache_bytes == 0)
    node.cache_bytes = static_cast<std::int64_t>(64 * limits::mib);
  return node;
}

result<void> simulated_process::start(const config::node_options& options, test::simulated_file_system& disk,
                                      node_ports ports, const node_events& events) {
  id_ = node_id{options.node_id};
  ports.files = disk_ = &disk;
  ports.own_threads = false;
  ports.open_listeners = false;
  if (network_)
    ports.open_peers = [network = network_, id = id_](caf::actor_system&, peer_incarnation incarnation) {
      network->close(id);
      return network->open(id, incarnation);
    };
  auto fixed = options;
  if (fixed.memory_bytes == 0) // a run must not depend on the machine
    fixed.memory_bytes = static_cast<std::int64_t>(4 * limits::gib);
  auto opened = open_node(fixed, ports);
  if (!opened)
    return fail(std::move(opened));
  node_events noting;
  noting.ready = [noted = told_, then = events.ready](const node_access& access) {
    noted->access = access;
    then(access);
  };
  noting.restarting = [noted = told_, then = events.restarting](const std::string& why) {
    noted->access.reset();
    then(why);
  };
  noting.ended = [noted = told_, then = events.ended](const std::string& why) {
    *noted = {std::nullopt, why};
    then(why);
  };
  told_->schemas = opened->watch.schemas;
  auto parts = std::make_shared<node_parts>(std::move(*opened));
  told_->warnings = [weak = std::weak_ptr{parts}] {
    auto node = weak.lock();
    if (!node)
      return std::vector<std::string>{"the node has restarted all its actors after a failure"};
    if (!node->watch.warnings)
      return std::vector<std::string>{};
    auto all = node->watch.warnings->messages(node->ports.clock->monotonic_ns() / ns_per_ms);
    if (auto sickness = node->watch.health->sickness())
      all.push_back("sick: " + sickness.detail);
    if (node->watch.health->isolated())
      all.emplace_back("isolated");
    return all;
  };
  jobs_.as(number_, [&] { root_ = jobs_.scheduler().system().spawn(node_supervisor, std::move(parts), noting); });
  return {};
}

bool simulated_process::crash(random_source* power_cut) {
  if (!disk_)
    return true;
  disk_->halt();
  if (power_cut)
    disk_->power_cut(*power_cut);
  caf::anon_send_exit(std::exchange(root_, nullptr), caf::exit_reason::user_shutdown);
  if (network_)
    network_->close(id_);
  std::exchange(told_, std::make_shared<told>())->access.reset();
  auto have_ended = jobs_.run_all_of(number_);
  std::exchange(disk_, nullptr)->restart();
  return have_ended;
}

} // namespace troupe::testing
