#include "actors/node/node_peers.hpp"

#include "actors/controller/raft_messages.hpp"
#include "actors/node/descriptor_budget.hpp"
#include "actors/node/node_listeners.hpp"
#include "config/node/listener.hpp"
#include "config/node/missing_listeners.hpp"
#include "runtime/base/cluster_lineage.hpp"
#include "runtime/metadata/commands.hpp"

namespace troupe {

namespace {

/// Whoever knows a node dials it more often than that.
constexpr std::int64_t look_around_ms = 2'000;

peer_address own_address(const config::node_options& options) {
  auto where = config::parse_address(options.advertised_peer()).value_or(config::address{});
  return {node_id{options.node_id}, std::move(where.host), where.port};
}

} // namespace

bool has_peers(const config::node_options& options) { return !options.peer_listener.empty(); }

raft::config quorum_of(const config::node_options& options, std::uint64_t seed) {
  raft::config quorum;
  quorum.self = node_id{options.node_id};
  quorum.seed = seed;
  quorum.group_exists = !options.existing_cluster_id.empty();
  for (auto& voter : options.voters)
    quorum.voters.push_back(node_id{voter.node_id});
  if (quorum.voters.empty() && !options.joins())
    quorum.voters.push_back(quorum.self);
  for (auto& peer : options.peers)
    if (peer.node_id != options.node_id && std::ranges::count(quorum.voters, node_id{peer.node_id}) == 0)
      quorum.other_nodes.emplace_back(peer.node_id);
  if (has_peers(options))
    quorum.founding_ticks = static_cast<int>(look_around_ms / raft_tick_ms);
  return quorum;
}

result<void> check_cluster_id(const config::node_options& options, const std::string& lineage) {
  const auto& wanted = options.existing_cluster_id;
  const auto found = cluster_lineage::parse(lineage).cluster_id;
  if (wanted.empty() || wanted == found || (found.empty() && has_peers(options)))
    return {};
  return fail(errc::invalid_argument,
              "existing_cluster_id is " + wanted + ", but " + options.data_directory
                  + (found.empty() ? " is empty and this node has no peers" : " belongs to cluster " + found)
                  + ": correct the option or the data directory, or remove the option to create a new cluster");
}

peer_book book_of(const config::node_options& options) {
  std::vector<peer_address> configured;
  for (auto& peer : options.peers)
    configured.push_back({node_id{peer.node_id}, peer.host, peer.port});
  auto own = own_address(options);
  std::vector<seed_address> seeds;
  for (auto& seed : config::parse_addresses(options.join).value_or(std::vector<config::address>{}))
    if (seed.host != own.host || seed.port != own.port)
      seeds.push_back({seed.host, seed.port});
  return {std::move(own), std::move(configured), std::move(seeds)};
}

peer::peer_settings peer_settings_of(const config::node_options& options, peer_incarnation incarnation,
                                     const std::string& cluster_id) {
  peer::peer_settings settings;
  settings.self = node_id{options.node_id};
  settings.incarnation = incarnation;
  settings.cluster_id = cluster_id;
  if (cluster_id.empty())
    settings.expected_cluster =
        options.existing_cluster_id.empty() ? options.cluster_id_prefix : options.existing_cluster_id;
  auto bound = config::parse_address(options.peer_listener).value_or(config::address{});
  settings.host = bound.host.empty() ? "0.0.0.0" : host_to_bind(bound, options);
  settings.port = bound.port;
  settings.allows_plaintext = options.allow_insecure_peers;
  settings.connections = connections_per_peer(options);
  settings.tls = {options.tls_certificate_file, options.tls_key_file, options.tls_ca_file};
  return settings;
}

std::map<node_id, metadata::endpoint> configured_peers_of(const config::node_options& options) {
  std::map<node_id, metadata::endpoint> all;
  for (auto& peer : options.peers)
    all[node_id{peer.node_id}] = {std::string{metadata::peer_listener}, peer.host, peer.port};
  return all;
}

std::vector<metadata::endpoint> kafka_endpoints_of(const config::node_options& options) {
  return config::advertised_endpoints(options);
}

std::vector<metadata::endpoint> endpoints_of(const config::node_options& options) {
  auto endpoints = kafka_endpoints_of(options);
  if (auto own = own_address(options); own.port != 0)
    endpoints.push_back({std::string{metadata::peer_listener}, std::move(own.host), own.port});
  return endpoints;
}

} // namespace troupe
