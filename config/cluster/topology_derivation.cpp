#include "config/cluster/topology_derivation.hpp"

#include "config/node/admin_listener.hpp"
#include "config/node/data_directories.hpp"
#include "config/node/http_listener.hpp"
#include "config/node/listener.hpp"
#include "config/node/missing_listeners.hpp"
#include "config/node/registry_listener.hpp"
#include "config/text/quantity.hpp"

#include <algorithm>
#include <climits>
#include <set>

namespace troupe::config {

namespace {

/// Most clusters want one, three or five voters: enough that some may be missing, and no tie.
std::size_t voters_among(std::size_t nodes) { return nodes < 3 ? 1 : nodes < 5 ? 3 : 5; }

void derive_roles(std::vector<member_reading>& members) {
  std::vector<node_reading*> servers;
  for (auto& member : members)
    if (!member.node.options.is_worker_only())
      servers.push_back(&member.node);
  auto anybody_says = std::any_of(servers.begin(), servers.end(), [](auto* node) { return node->said("roles"); });
  for (auto i = voters_among(servers.size()); i < servers.size() && !anybody_says; ++i) {
    servers[i]->options.roles = "broker";
    servers[i]->options.is_spare_controller = true;
  }
}

void derive_replication(std::vector<member_reading>& members) {
  auto brokers = std::count_if(members.begin(), members.end(), [](auto& m) { return m.node.options.is_broker(); });
  for (auto& member : members) {
    auto& node = member.node;
    if (brokers > 0 && !node.said("default_replication_factor"))
      node.options.default_replication_factor = std::min(static_cast<std::int32_t>(brokers), replicas_by_default);
  }
}

/// The port of the `place`-th node of a host; 0, which is refused, if there is none.
std::uint16_t port_from(std::int32_t first, std::size_t place) {
  auto port = static_cast<std::size_t>(first) + place;
  return port > UINT16_MAX ? 0 : static_cast<std::uint16_t>(port);
}

/// How many nodes of a host have an address of this kind already.
struct host_count {
  std::size_t nodes = 0;
  std::size_t brokers = 0;
  std::size_t http_listeners = 0;
};

std::string at_next_port(const admin_address& first, std::size_t place) {
  return written_address(first.host, port_from(first.port, place)) + (first.tls ? ",tls" : "")
         + (first.insecure ? ",insecure" : "");
}

void derive_addresses(member_reading& member, const cluster_options& cluster, host_count& before, bool is_alone) {
  auto place = before.nodes++;
  auto& node = member.node;
  auto& options = node.options;
  auto& host = member.own.host;
  if (member.has_own("listen")) {
    if (auto listener = parse_listener(member.own.listen, {})) {
      options.listeners = {*listener};
      node.listener_places = {member.where("listen")};
    }
  } else if (!options.is_broker()) {
    if (!node.has("listeners"))
      options.listeners.clear();
  } else if (auto broker = before.brokers++; !node.has("listeners")) {
    options.listeners = {listener_options{host, port_from(cluster.kafka_port, broker), {}, 0, false}};
    node.listener_places = {member.where("host")};
  }
  if (!node.has("peer_listener") && !is_alone)
    options.peer_listener = written_address(host, port_from(cluster.peer_port, place));
  if (options.admin_listener == admin_listener_auto)
    // Nobody has said that strangers may read what is on these pages.
    options.admin_listener =
        written_address(is_loopback(host) ? host : "127.0.0.1", port_from(cluster.admin_port, place));
  if (auto registry = registry_address(options); registry && !node.has("schema_registry_listener"))
    options.schema_registry_listener = at_next_port(*registry, place);
  if (!options.is_broker() && !node.has("http_listener"))
    options.http_listener = "off";
  if (auto http = http_address(options); http && !node.has("http_listener"))
    options.http_listener = at_next_port(*http, before.http_listeners++);
}

/// Moves the listeners at the member's host to its bind_host. The usual checks then apply to that address.
void derive_bindings(member_reading& member) {
  const auto& own = member.own;
  if (own.bind_host.empty() || is_loopback(own.host))
    return;
  auto& options = member.node.options;
  for (auto& listener : options.listeners)
    if (listener.host == own.host) {
      listener.advertised_host = listener.advertised_host.empty() ? own.host : listener.advertised_host;
      listener.host = own.bind_host;
    }
  auto rebind = [&](std::string& listener) { // HOST:PORT[,FLAG]
    auto where = parse_address(listener.substr(0, listener.find(',')));
    auto is_at_host = where && where->host == own.host;
    if (is_at_host)
      listener.replace(0, listener.find(','), written_address(own.bind_host, where->port));
    return is_at_host;
  };
  if (auto advertised = options.advertised_peer(); rebind(options.peer_listener))
    options.advertised_peer_listener = advertised;
  auto& allowed = options.admin_allowed_hosts;
  for (auto* http : {&options.admin_listener, &options.schema_registry_listener, &options.http_listener})
    if (rebind(*http) && !net::canonical_ip(own.host) && !(',' + allowed).ends_with(',' + own.host))
      allowed += (allowed.empty() ? "" : ",") + own.host;
}

void fill_in(std::string& file, const node_options& node) {
  for (auto& [word, value] :
       {std::pair<std::string_view, std::string>{"{name}", node.name}, {"{id}", std::to_string(node.node_id)}})
    for (auto at = file.find(word); at != file.npos; at = file.find(word, at + value.size()))
      file.replace(at, word.size(), value);
}

std::string ordinal(const member_reading& member) {
  return "node '" + member.node.options.name + "' at line " + std::to_string(member.at.line);
}

/// An address that a member listens on.
struct taken_address {
  address where;
  std::string text;
  std::string_view option;
};

std::vector<taken_address> addresses_of(const node_options& node) {
  std::vector<taken_address> all;
  for (auto& listener : node.listeners)
    all.push_back({{listener.host, listener.port}, to_string(listener), "listeners"});
  if (auto peer = parse_address(node.peer_listener))
    all.push_back({*peer, node.peer_listener, "peer_listener"});
  for (const auto& [option, http] : http_endpoints(node))
    all.push_back({{http.host, http.port}, written_address(http.host, http.port), option});
  return all;
}

bool clash(const address& a, const address& b) {
  return a.port != 0 && a.port == b.port && (a.host == b.host || is_unspecified(a.host) || is_unspecified(b.host));
}

void check_own_addresses(const member_reading& member, const std::vector<taken_address>& all, mistakes& found) {
  for (std::size_t i = 0; i < all.size(); ++i)
    for (std::size_t before = 0; before < i; ++before)
      // Kafka listeners among each other: check_listeners.
      if (clash(all[i].where, all[before].where) && all[i].option != all[before].option) {
        found.push_back({member.where(all[i].option),
                         "node '" + member.node.options.name + "' would listen twice on " + all[i].text,
                         "give '" + std::string{all[i].option} + "' another port"});
        return;
      }
}

/// What the members before have taken, to find out what the next one has in common with one of them.
class taken_by_members {
public:
  void check(const member_reading& member, mistakes& found) {
    auto& options = member.node.options;
    if (auto* other = take(ids_, options.node_id, member))
      found.push_back({member.where("id"), "two nodes have the id " + std::to_string(options.node_id),
                       ordinal(*other) + " already uses it; choose another 'id'"});
    if (auto* other = take(names_, options.name, member))
      found.push_back({member.where("name"), "two nodes have the name '" + options.name + "'",
                       "line " + std::to_string(other->at.line) + " already uses it; choose another 'name'"});
    else
      check_directories(member, found);
    auto addresses = addresses_of(options);
    check_own_addresses(member, addresses, found);
    check_addresses(member, addresses, found);
  }

private:
  void check_directories(const member_reading& member, mistakes& found) {
    for (const auto& path : data_directories_of(member.node.options))
      if (auto* other = take(directories_, {member.own.host, path}, member); other && other != &member)
        found.push_back({member.where("data_directory"), "two nodes would keep their data in '" + path + "'",
                         ordinal(*other) + " has that directory; give one of them another"});
  }

  /// Whoever has it already.
  template <class Key>
  static const member_reading* take(std::map<Key, const member_reading*>& taken, const Key& key,
                                    const member_reading& by) {
    auto [entry, is_new] = taken.emplace(key, &by);
    return is_new ? nullptr : entry->second;
  }

  void check_addresses(const member_reading& member, const std::vector<taken_address>& mine, mistakes& found) {
    auto is_told = false;
    for (auto& address : mine) {
      // Nodes with hosts of their own can listen on 0.0.0.0 each.
      auto& others = ports_[{member.own.host, address.where.port}];
      for (auto& [where, other] : others)
        if (!is_told && other != &member && clash(address.where, where)) {
          found.push_back({member.where(address.option), "two nodes would listen on " + address.text,
                           ordinal(*other) + " has that address; give one of them another"});
          is_told = true;
        }
      others.emplace_back(address.where, &member);
    }
  }

  std::map<std::int32_t, const member_reading*> ids_;
  std::map<std::string, const member_reading*> names_;
  std::map<std::pair<std::string, std::string>, const member_reading*> directories_;
  std::map<std::pair<std::string, std::uint16_t>, std::vector<std::pair<address, const member_reading*>>> ports_;
};

} // namespace

place member_reading::where(std::string_view option) const {
  if (option == "listeners" && has_own("listen"))
    option = "listen";
  if (auto entry = own_set_at.find(option); entry != own_set_at.end())
    return entry->second;
  if (auto entry = node.set_at.find(option); entry != node.set_at.end())
    return entry->second;
  return at;
}

void derive_tls(node_reading& node) {
  auto& options = node.options;
  auto own = options.tls_ca_file + options.tls_certificate_file + options.tls_key_file;
  if (own.empty() && !node.tls_directory.empty()) {
    options.tls_ca_file = node.tls_directory + "/ca.pem";
    options.tls_certificate_file = node.tls_directory + "/node-{id}.pem";
    options.tls_key_file = node.tls_directory + "/node-{id}.key";
  }
  for (auto* file : {&options.tls_ca_file, &options.tls_certificate_file, &options.tls_key_file,
                     &options.ssl_certificate_file, &options.ssl_key_file})
    fill_in(*file, options);
  fill_in(options.audit_log_file, options);
  for (auto& listener : options.listeners)
    for (auto* file : {&listener.ssl_certificate_file, &listener.ssl_key_file})
      fill_in(*file, options);
}

void derive_members(std::vector<member_reading>& members, const cluster_options& cluster,
                    const std::string& data_base) {
  derive_roles(members);
  std::map<std::string, host_count> on_host;
  for (std::size_t i = 0; i < members.size(); ++i) {
    auto& member = members[i];
    auto& options = member.node.options;
    auto by_name = member.node.has("name") ? number_at_end(options.name) : std::nullopt;
    options.node_id = member.has_own("id") ? member.own.id : by_name.value_or(static_cast<std::int32_t>(i + 1));
    if (!member.node.has("name"))
      options.name = "n" + std::to_string(options.node_id);
    if (member.has_own("count"))
      for (auto* text : {&member.own.host, &member.own.listen, &options.peer_listener, &options.admin_listener,
                         &options.schema_registry_listener, &options.http_listener, &options.data_directory,
                         &options.extra_data_directories, &options.cordoned_log_dirs, &options.rack,
                         &options.advertised_peer_listener, &options.journal_directory})
        fill_in(*text, options);
    if (!data_base.empty() || !member.node.has("data_directory"))
      options.data_directory = (data_base.empty() ? options.data_directory : data_base) + "/" + options.name;
    if (!data_base.empty())
      options.extra_data_directories.clear();
    else if (!member.node.has("extra_data_directories"))
      change_extra_directories(options, [&](std::string& path) { path += "/" + options.name; });
    derive_addresses(member, cluster, on_host[member.own.host], members.size() == 1 && !options.joins());
    derive_bindings(member);
  }
  derive_replication(members);
}

void tell_members_of_each_other(std::vector<member_reading>& members) {
  std::vector<peer_endpoint> voters;
  std::vector<peer_endpoint> peers;
  for (auto& member : members) {
    auto& options = member.node.options;
    auto where = parse_address(options.advertised_peer());
    if (!where)
      continue;
    peers.push_back({options.node_id, where->host, where->port});
    if (options.is_controller())
      voters.push_back(peers.back());
  }
  auto by_id = [](auto& a, auto& b) { return a.node_id < b.node_id; };
  std::sort(voters.begin(), voters.end(), by_id);
  std::sort(peers.begin(), peers.end(), by_id);
  for (auto& member : members) {
    member.node.options.voters = voters;
    member.node.options.peers = peers;
  }
}

bool has_undeclared_peers(const node_options& node, const std::vector<node_options>& nodes) {
  return node.joins() || node.voters.size() > nodes.size() || (nodes.size() == 1 && !node.is_broker());
}

mistakes check_addresses(const node_reading& node) {
  mistakes found;
  check_own_addresses({node, {}, {}, {node.source}}, addresses_of(node.options), found);
  return found;
}

mistakes check_members(const std::vector<member_reading>& members) {
  mistakes found;
  taken_by_members taken;
  for (auto& member : members)
    taken.check(member, found);
  auto& first = members.front();
  auto any = [&](auto has) {
    return std::any_of(members.begin(), members.end(), [&](auto& m) { return has(m.node.options); });
  };
  if (!any([](auto& o) { return o.is_controller() || o.joins(); }))
    found.push_back({first.where("roles"), "no node of this cluster is a controller",
                     "write roles = \"both\" or \"controller\" under 1, 3 or 5 of them"});
  if (!any([](auto& o) { return o.is_broker() || o.joins(); }))
    found.push_back({first.where("roles"), "no node of this cluster is a broker",
                     "write roles = \"both\" or \"broker\" under the nodes that should host partitions"});
  auto without = std::ranges::find_if(
      members, [](auto& m) { return !m.node.options.is_worker_only() && !m.node.options.has_schema_registry(); });
  if (without != members.end() && any([](auto& o) { return o.has_schema_registry(); }))
    found.push_back({without->where("schema_registry_listener"),
                     "node '" + without->node.options.name + "' has no schema_registry_listener, but another node has",
                     "set it for every broker and controller, or at the top of the file"});
  return found;
}

mistakes check_topics(const std::vector<topic_reading>& topics, const std::vector<node_options>& nodes) {
  mistakes found;
  auto others = std::any_of(nodes.begin(), nodes.end(), [&](auto& node) { return has_undeclared_peers(node, nodes); });
  auto brokers = std::count_if(nodes.begin(), nodes.end(), [](auto& node) { return node.is_broker(); });
  std::map<std::string_view, unsigned> lines;
  for (auto& entry : topics) {
    auto& topic = entry.topic;
    if (topic.replication_factor > brokers && brokers > 0 && !others)
      found.push_back({entry.replication_at,
                       "topic '" + topic.name + "' requires " + std::to_string(topic.replication_factor) + " replicas",
                       "there "
                           + std::string{brokers == 1 ? "is 1 broker" : "are " + std::to_string(brokers) + " brokers"}
                           + ", and the replication factor cannot exceed the number of brokers"});
    if (auto [first, is_new] = lines.emplace(topic.name, entry.at.line); !is_new)
      found.push_back({entry.at, "topic '" + topic.name + "' is defined twice",
                       "line " + std::to_string(first->second) + " already defines it; remove one of them"});
  }
  return found;
}

namespace {

/// Who names addresses for clients only gets nodes that do not find each other.
mistakes warnings_of_hosts(const std::vector<member_reading>& members) {
  std::set<std::string> machines;
  for (auto& member : members) {
    auto peer = parse_address(member.node.options.advertised_peer());
    if (!peer || !is_loopback(peer->host))
      return {};
    for (auto& listener : member.node.options.listeners)
      if (!is_loopback(listener.host) && !is_unspecified(listener.host))
        machines.insert(listener.host);
  }
  if (machines.size() < 2)
    return {};
  return {{members.front().where("listeners"),
           "the nodes advertise " + std::to_string(machines.size())
               + " hosts to clients, but their peer listeners are all on one machine",
           "write host = \"...\" under each [[node]] that has a machine of its own"}};
}

mistakes warnings_of_listeners(const std::vector<member_reading>& members) {
  listener_census census;
  for (const auto& member : members)
    if (member.node.options.is_broker())
      census.add_broker(advertised_endpoints(member.node.options));
  mistakes found;
  for (const auto& member : members) {
    const auto& options = member.node.options;
    if (auto warning = census.warning_for(advertised_endpoints(options)); options.is_broker() && !warning.empty())
      found.push_back({member.where("listeners"), "node " + options.name, std::move(warning)});
  }
  return found;
}

mistakes warnings_of_voters(const std::vector<member_reading>& members) {
  auto voters = std::count_if(members.begin(), members.end(), [](auto& m) { return m.node.options.is_controller(); });
  auto place_of_last = members.front().where("roles");
  for (auto& member : members)
    if (member.node.options.is_controller())
      place_of_last = member.where("roles");
  auto count = std::to_string(voters);
  if (voters > 0 && voters % 2 == 0)
    return {{place_of_last, "an even number of controllers, " + count,
             "the quorum tolerates no more failures than with " + std::to_string(voters - 1) + "; use 1, 3 or 5"}};
  if (voters > 5)
    return {
        {place_of_last, count + " controllers", "every metadata change waits for a majority of them; use 1, 3 or 5"}};
  return {};
}

} // namespace

mistakes warnings_for(const std::vector<member_reading>& members) {
  auto found = warnings_of_voters(members);
  append(found, warnings_of_listeners(members));
  for (auto& more : warnings_of_hosts(members))
    found.push_back(std::move(more));
  return found;
}

} // namespace troupe::config
