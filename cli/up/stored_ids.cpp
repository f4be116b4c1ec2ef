#include "cli/up/stored_ids.hpp"

#include "cli/topology/states.hpp"
#include "runtime/recovery/quorum_recovery.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/topology/node_ids.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

/// None of them counts as live, so a node may get a new address while its cluster is stopped.
topology::cluster_state registered_brokers(const metadata::metadata_image& image) {
  topology::cluster_state state;
  image.for_each_broker([&](const metadata::broker& broker) {
    auto& known = state.brokers[broker.node.value()];
    known.rack = broker.rack.value_or("");
    known.is_live = false;
    for (const auto& endpoint : broker.endpoints)
      if (endpoint.listener != metadata::peer_listener)
        known.addresses.push_back({endpoint.host, endpoint.port});
  });
  return state;
}

/// A directory that is new, damaged or in use tells nothing here; its node deals with that when it starts.
std::vector<topology::problem> find_renumbered_nodes(const config::topology& file) {
  const auto desired = desired_state_of(file);
  if (std::ranges::all_of(desired.nodes, [](const auto& node) { return node.second.has_stated_id; }))
    return {};
  auto& fs = storage::posix_file_system();
  std::vector<topology::problem> problems;
  for (const auto& node : file.nodes) {
    const auto meta = storage::read_meta(fs, node.data_directory);
    if (!meta || meta->node == node_id{node.node_id} || desired.nodes.at(node.node_id).has_stated_id)
      continue;
    const auto owner = std::to_string(meta->node.value());
    problems.push_back(
        {"node", node.name, "data_directory",
         node.data_directory + " belongs to node " + owner + ", not to node " + std::to_string(node.node_id),
         "a [[node]] without an id is numbered by its position; write id = " + owner + " in this one"});
  }
  if (!problems.empty())
    return problems;
  for (const auto& node : file.nodes)
    if (const auto image = recovery::read_stored_metadata(fs, node.data_directory, node_id{node.node_id});
        image && (*image)->broker_count() > 0)
      return topology::check_node_ids(desired, registered_brokers(**image));
  return {};
}

} // namespace

config::mistakes check_stored_ids(const config::topology& file) {
  config::mistakes found;
  for (const auto& problem : find_renumbered_nodes(file))
    found.push_back(locate(problem, file));
  return found;
}

} // namespace troupe::command
