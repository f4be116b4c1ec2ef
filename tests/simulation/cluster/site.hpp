// One simulated cluster: its nodes and network, its faults and clients, and the checkers that watch them.
#pragma once

#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/cluster/faults.hpp"
#include "tests/simulation/tiering/tiering_run.hpp"

#include <functional>

namespace troupe::simulation::cluster {

class stage;

class site {
public:
  site(stage& on, plan wanted);

  world_parts parts();
  /// Starts the checks of replication, metadata and the store, from the present state.
  void start_checks();
  void start_store_checks();
  /// Removes all clients but the first `kept_clients`, as if they had crashed.
  void dismiss_clients() { clients.resize(kept_clients); }
  template <class Client, class... Arguments>
  Client& add_client(Arguments... arguments) {
    return static_cast<Client&>(*clients.emplace_back(std::make_unique<Client>(parts(), arguments..., draw_seed())));
  }
  std::uint64_t draw_seed();
  const metadata::metadata_image& image() const { return *faults.newest(); }
  /// Those that are not spares or lost.
  std::vector<member*> present_nodes() const;

  /// Whether all clients are done and the cluster is whole.
  bool is_at_rest() const;
  /// What keeps it from being at rest.
  std::string unfinished() const;
  /// Fails the run unless the node still has all that it has synced.
  void look_at_disk(int node);
  /// Names a node that has records of a partition of which it is not a replica; empty if none has.
  std::string first_stray_log();

private:
  void learn(const metadata::image_ptr& image);
  void overhear(node_id from, const peer_send& what, bool is_lost);
  observations watch(int node);

  stage& stage_;
  bool is_checked_ = false;

public:
  /// Called once for each new version of the metadata, before the checkers see it.
  std::function<void(const metadata::image_ptr&)> on_image = [](const metadata::image_ptr&) {};

  std::function<void(bool loses_cache)> on_node_failed = [](bool) {};

  plan drawn;
  simulated::simulated_network network;
  ledger known;
  told_by_epoch told;
  quorum_leader controller; ///< of the newest term that had one
  simulation::judge checks;
  members nodes;
  synced_logs disks{nodes};
  judge cluster_checks;
  cluster::faults faults;
  std::optional<tiering_run> store_checks;
  std::vector<std::unique_ptr<client>> clients;
  std::size_t kept_clients = 0;
  bool has_had_clone = false;
};

} // namespace troupe::simulation::cluster
