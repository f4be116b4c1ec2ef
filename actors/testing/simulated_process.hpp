// The process of one node on a simulated disk: started, stopped or killed, any number of times.
#pragma once

#include "actors/node/node_supervisor.hpp"
#include "actors/simulated/job_pool.hpp"
#include "actors/simulated/simulated_peers.hpp"
#include "runtime/simulated/simulated_file_system.hpp"

namespace troupe::testing {

/// Small enough for a disk in memory. Keeps extra_data_directories, such as "disk2,disk3", which share that disk.
config::node_options on_small_disk(config::node_options node);

class simulated_process {
public:
  /// `number` names it in `jobs`. `network` may be null for a node without peers.
  simulated_process(simulated::job_pool& jobs, int number, simulated::simulated_network* network)
      : jobs_(jobs), number_(number), network_(network) {}

  /// Recovers `disk`, which must stay until crash(), and spawns the root. `ports` needs its clock and seed.
  result<void> start(const config::node_options& options, test::simulated_file_system& disk, node_ports ports,
                     const node_events& events = {});
  void stop() { caf::anon_send(root_, stop_node{}); }
  /// Ends all actors where they are; nothing more reaches the disk or the network. With `power_cut`, what was not
  /// synced is lost too. Also needed after the node has ended by itself. False: some actors do not end.
  bool crash(random_source* power_cut = nullptr);

  /// Null while it is down.
  const node_supervisor_actor& root() const { return root_; }
  /// Null unless it is ready.
  const node_access* access() const { return told_->access ? &*told_->access : nullptr; }
  /// Null unless it runs with the schema registry.
  const std::shared_ptr<registry::gateway>& schemas() const { return told_->schemas; }
  /// Its own sickness, isolation and warnings. Empty while it is down.
  std::vector<std::string> warnings() const { return told_->warnings ? told_->warnings() : std::vector<std::string>{}; }
  /// Set once it has ended; empty after an orderly stop.
  const std::optional<std::string>& end_reason() const { return told_->end_reason; }

private:
  struct told {
    std::optional<node_access> access;
    std::optional<std::string> end_reason;
    std::shared_ptr<registry::gateway> schemas{};
    std::function<std::vector<std::string>()> warnings{};
  };

  simulated::job_pool& jobs_;
  int number_;
  simulated::simulated_network* network_;
  node_id id_;
  test::simulated_file_system* disk_ = nullptr;
  node_supervisor_actor root_;
  std::shared_ptr<told> told_ = std::make_shared<told>();
};

} // namespace troupe::testing
