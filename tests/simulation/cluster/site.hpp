// One simulated cluster: its nodes and network, its faults and clients, and the checkers that watch them.
#pragma once

#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/cluster/faults.hpp"

#include <functional>

namespace troupe::simulation::cluster {

class stage;

class site {
public:
  site(stage& on, plan wanted);

  world_parts parts();
  /// Whether all clients are done and the cluster is whole.
  bool is_at_rest() const;
  /// What keeps it from being at rest.
  std::string unfinished() const;
  /// Fails the run unless the node still has all that it has synced.
  void look_at_disk(int node);

private:
  void overhear(node_id from, const peer_send& what, bool is_lost);
  observations watch(int node);

  stage& stage_;

public:
  /// Called once for each new version of the metadata, before the checkers see it.
  std::function<void(const metadata::image_ptr&)> on_image = [](const metadata::image_ptr&) {};
  std::function<void(node_id)> on_wiped = [](node_id) {};
  std::function<void()> on_node_failed = [] {};
  remote::link_factory open_link_source; ///< for its cluster links; set it before the nodes start

  const plan drawn;
  simulated::simulated_network network;
  ledger known;
  told_by_epoch told;
  quorum_leader controller; ///< of the newest term that had one
  simulation::judge checks;
  members nodes;
  synced_logs disks{nodes};
  judge cluster_checks;
  cluster::faults faults;
  std::vector<std::unique_ptr<client>> clients;
};

} // namespace troupe::simulation::cluster
