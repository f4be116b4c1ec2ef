#include "config/kafka/kafka_network.hpp"

#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/node_reading.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::config {

namespace {

/// A Kafka broker has no listener for its peers alone. It gets one as far from its client port as by default.
constexpr int peer_port_distance = 100;

struct named_address {
  std::string name; ///< in lower case
  address where;    ///< the host may be empty
};

std::vector<std::string_view> entries_of(std::string_view list) {
  auto entries = split_trimmed(list, ',');
  std::erase(entries, std::string_view{});
  return entries;
}

std::optional<named_address> parse_named_address(std::string_view text) {
  auto scheme = text.find("://");
  if (scheme == text.npos || scheme == 0)
    return std::nullopt;
  std::string rest{text.substr(scheme + 3)};
  auto has_host = !rest.starts_with(':');
  auto where = parse_address(has_host ? rest : "0.0.0.0" + rest);
  if (!where)
    return std::nullopt;
  return named_address{strings::lower(text.substr(0, scheme)), {has_host ? where->host : "", where->port}};
}

std::optional<address> address_named(const std::vector<named_address>& all, std::string_view name) {
  auto found = std::ranges::find(all, strings::lower(name), &named_address::name);
  return found == all.end() ? std::nullopt : std::optional{found->where};
}

class network_resolver {
public:
  explicit network_resolver(node_reading& node) : node_(node), options_(node.options) {}

  void resolve(bool is_member) {
    auto errors_before = node_.found.size();
    bound_ = read_addresses("listeners");
    advertised_ = read_addresses("advertised.listeners");
    read_voters();
    if (node_.found.size() != errors_before)
      return;
    make_client_listeners();
    complete_client_listeners();
    if (!is_member)
      return make_peers();
    for (const auto* key :
         {"controller.quorum.voters", "controller.quorum.bootstrap.servers", "controller.listener.names"})
      if (!value(key).empty())
        reject(key, "cannot be used with [[node]]", "the nodes' roles and peer listeners define the quorum");
  }

private:
  std::string_view value(const std::string& key, std::string_view fallback = {}) const {
    auto given = node_.kafka_network.find(key);
    return given == node_.kafka_network.end() || given->second.value.empty() ? fallback : given->second.value;
  }

  place at(const std::string& key) const {
    return node_.kafka_network.contains(key) ? node_.kafka_network.at(key).at : place{node_.source};
  }

  void reject(const std::string& key, const std::string& problem, std::string hint) {
    node_.found.push_back({at(key), "'" + key + "' " + problem, std::move(hint)});
  }

  bool applies_to_clients(const std::string& key) const {
    return !value(key).empty() && !node_.superseded.contains(key);
  }

  std::vector<std::string_view> controller_names() const {
    return split_trimmed(value("controller.listener.names", "CONTROLLER"), ',');
  }

  bool is_for_controllers(const std::string& name) const { return find_choice(controller_names(), name).has_value(); }

  /// Empty if it is unknown.
  std::string protocol_of(std::string_view name) const {
    for (auto entry : entries_of(value("listener.security.protocol.map")))
      if (auto pair = split_trimmed(entry, ':'); pair.size() == 2 && strings::lower(pair[0]) == strings::lower(name))
        return std::string{pair[1]};
    if (strings::lower(name) == "plaintext_host") // the image confluent-local maps it by default
      return "PLAINTEXT";
    return std::string{find_choice({"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, name).value_or("")};
  }

  std::vector<named_address> read_addresses(const std::string& key) {
    std::vector<named_address> all;
    for (auto entry : entries_of(value(key))) {
      auto parsed = parse_named_address(entry);
      if (!parsed)
        reject(key, "contains " + quoted_value(entry), "write NAME://HOST:PORT, such as PLAINTEXT://localhost:9092");
      else if (address_named(all, parsed->name))
        reject(key, "repeats a name in " + quoted_value(entry), "give each listener its own name");
      else
        all.push_back(std::move(*parsed));
    }
    return all;
  }

  void read_voters() {
    for (auto entry : entries_of(value("controller.quorum.voters"))) {
      auto parts = split_trimmed(entry, '@');
      auto id = parse_integer(parts.front()).value_or(-1);
      auto where = parse_address(parts.back());
      if (parts.size() != 2 || id < 0 || id > INT32_MAX || !where || where->port == 0)
        reject("controller.quorum.voters", "contains " + quoted_value(entry), "write ID@HOST:PORT for each controller");
      else if (std::ranges::any_of(voters_, [&](auto& one) { return one.first == id || one.second == *where; }))
        reject("controller.quorum.voters", "repeats the id or address of " + quoted_value(entry),
               "list each controller once");
      else
        voters_.emplace(static_cast<std::int32_t>(id), *where);
    }
  }

  void make_client_listeners() {
    if (!applies_to_clients("listeners")) {
      options_.wildcards_accept_ipv6 = false;
      if (!options_.is_broker() && !node_.has("listen") && !node_.has("listeners"))
        options_.listeners.clear();
      return;
    }
    options_.listeners.clear();
    for (const auto& [name, where] : bound_) {
      if (is_for_controllers(name))
        continue;
      options_.listeners.push_back({where.host, where.port, {}, 0, false, name, protocol_of(name)});
      if (options_.listeners.back().protocol.empty())
        reject("listeners", "has no security protocol for '" + name + "'",
               "add NAME:PROTOCOL to listener.security.protocol.map");
    }
    node_.listener_places.assign(options_.listeners.size(), node_.set_at["listeners"] = at("listeners"));
    if (options_.listeners.empty() == options_.is_broker())
      reject("listeners", options_.is_broker() ? "has no listener for clients" : "has a listener for clients",
             "a node has one exactly if process.roles includes broker");
  }

  void complete_client_listeners() {
    auto unused = applies_to_clients("advertised.listeners") ? advertised_ : std::vector<named_address>{};
    auto named = effective_listeners(options_);
    for (std::size_t i = 0; i < named.size(); ++i) {
      auto& listener = options_.listeners[i];
      auto name = strings::lower(named[i].name);
      if (auto advertised = address_named(unused, name)) {
        listener.advertised_host = advertised->host.empty() ? node_.host_name : advertised->host;
        listener.advertised_port = advertised->port;
        node_.set_at["advertised_listeners"] = at("advertised.listeners");
        std::erase_if(unused, [&](auto& one) { return one.name == name; });
      }
      auto prefix = "listener.name." + with_dots(name) + ".ssl.";
      listener.ssl_certificate_file = value(prefix + "keystore.location", listener.ssl_certificate_file);
      listener.ssl_ca_file = value(prefix + "truststore.location", listener.ssl_ca_file);
      listener.ssl_client_auth = value(prefix + "client.auth", listener.ssl_client_auth);
      listener.ssl_keystore_password = value(prefix + "keystore.password", listener.ssl_keystore_password);
      listener.ssl_key_password = value(prefix + "key.password", listener.ssl_key_password);
      listener.ssl_truststore_password = value(prefix + "truststore.password", listener.ssl_truststore_password);
      if (listener.host.empty())
        choose_host(listener);
    }
    for (const auto& one : unused)
      if (!is_for_controllers(one.name))
        reject("advertised.listeners", "names the unknown listener '" + one.name + "'", "add it to 'listeners'");
    for (const auto& [key, given] : node_.kafka_network) {
      auto owns = [&key = key](auto& one) {
        return key.starts_with("listener.name." + with_dots(strings::lower(one.name)) + ".ssl.");
      };
      if (key.starts_with("listener.name.") && std::ranges::none_of(named, owns))
        reject(key, "names no listener for clients", "correct the name; controllers use tls_directory");
    }
  }

  /// Kafka binds every interface. An unprotected listener that is not advertised to other machines stays on loopback.
  void choose_host(listener_options& listener) {
    auto effective = with_node_defaults(listener, options_);
    auto may_expose = options_.allow_insecure_listeners || (has_tls(effective) && authenticates_clients(effective));
    auto& advertised = listener.advertised_host;
    if (may_expose || (!advertised.empty() && !is_loopback(advertised))) {
      advertised = advertised.empty() ? node_.host_name : advertised;
      listener.host = wildcard_for(advertised);
      return;
    }
    listener.host = advertised.empty() ? "127.0.0.1" : advertised;
    node_.warnings.push_back(
        {at("listeners"), "listener " + effective.name + " accepts local connections only",
         "set allow.insecure.listeners=true to listen on all interfaces without TLS and authentication"});
  }

  static std::string wildcard_for(const std::string& host) { return host.find(':') == host.npos ? "0.0.0.0" : "::"; }

  std::string quorum_key() const {
    return !value("controller.quorum.voters").empty()             ? "controller.quorum.voters"
           : value("controller.quorum.bootstrap.servers").empty() ? "listeners"
                                                                  : "controller.quorum.bootstrap.servers";
  }

  void make_peers() {
    if (options_.is_controller())
      become_voter();
    else
      join_quorum();
    auto protocol = strings::lower(protocol_of(controller_names().front()));
    if (!options_.peer_listener.empty() && !options_.has_tls() && !protocol.empty() && protocol != "plaintext")
      reject("listener.security.protocol.map",
             "secures the controller listener, but TLS between nodes is not configured", tls_remedy());
  }

  std::string tls_remedy() const {
    auto id = std::to_string(options_.node_id);
    return "on one machine, run `troupe cert authority certs` once and `troupe cert node certs --node " + id
           + "` for this node; copy ca.pem, node-" + id + ".pem and node-" + id
           + ".key to /etc/troupe/certs here, and add tls.directory=/etc/troupe/certs";
  }

  void reject_remote_peers() {
    reject(quorum_key(), "names other machines, but TLS between nodes is not configured",
           tls_remedy() + "; or, for development only, set TROUPE_ALLOW_INSECURE_PEERS=true");
  }

  static std::string voters_remedy(const std::vector<address>& servers) {
    std::string voters;
    for (const auto& server : servers)
      voters += (voters.empty() ? "ID@" : ",ID@") + server.to_string();
    return "add controller.quorum.voters=" + voters
           + " on the controllers that found the cluster, with each one's node.id as its ID; add later ones as "
             "brokers, then run `troupe cluster add-controller`";
  }

  void set_peer_listener(address bound, const address& advertised) {
    if (bound.host.empty() || is_unspecified(bound.host))
      bound.host = is_loopback(advertised.host) ? advertised.host : wildcard_for(advertised.host);
    if (node_.set_at.emplace("peer_listener", at(quorum_key())).second)
      options_.peer_listener = bound.to_string();
    if (options_.peer_listener != advertised.to_string()
        && node_.set_at.emplace("advertised_peer_listener", at(quorum_key())).second)
      options_.advertised_peer_listener = advertised.to_string();
  }

  /// Bootstrap servers have no ids, so they define a quorum only if they name this node alone.
  void find_sole_voter(const std::optional<address>& bound) {
    auto own = address_named(advertised_, controller_names().front()).value_or(bound.value_or(address{}));
    auto has_host = !own.host.empty() && !is_unspecified(own.host);
    auto servers = parse_addresses(value("controller.quorum.bootstrap.servers"));
    // Other loopback addresses, such as 127.0.0.2, let several controllers share one machine and one port.
    auto is_localhost = [&](const std::string& host) {
      return host == "127.0.0.1" || host == "::1" || strings::lower(host) == "localhost" || host == node_.host_name;
    };
    auto is_own = [&](const address& server) {
      auto is_alias = is_localhost(server.host) && (!has_host || !is_loopback(own.host) || is_localhost(own.host));
      auto is_only_local = !has_host && is_loopback(server.host) && servers->size() == 1;
      return server == own || (server.port == own.port && (is_alias || is_only_local));
    };
    if (!servers)
      reject(quorum_key(), "is " + quoted_value(value(quorum_key())), "write HOST:PORT, or a list of them");
    else if (!std::ranges::all_of(*servers, is_own))
      reject(quorum_key(), "names other controllers than this node", voters_remedy(*servers));
    else if (bound)
      voters_[options_.node_id] = {has_host ? own.host : "127.0.0.1", own.port};
  }

  void become_voter() {
    auto bound = address_named(bound_, controller_names().front());
    if (voters_.empty())
      find_sole_voter(bound);
    if (voters_.empty())
      return;
    if (!voters_.contains(options_.node_id))
      return reject(quorum_key(), "does not contain this controller's id, " + std::to_string(options_.node_id),
                    "correct node.id, or set process.roles=broker");
    const auto& own = voters_.at(options_.node_id);
    auto is_local = std::ranges::all_of(voters_, [](auto& one) { return is_loopback(one.second.host); });
    if (!is_local && !options_.allows_remote_peers()) {
      if (voters_.size() > 1 || !options_.is_broker())
        return reject_remote_peers();
      return node_.warnings.push_back(
          {at(quorum_key()), "the node runs standalone, without its controller listener",
           "to let other nodes join, create certificates with `troupe cert` and set tls_directory"});
    }
    set_peer_listener(bound.value_or(address{{}, own.port}), own);
    for (const auto& [id, where] : voters_)
      options_.voters.push_back({id, where.host, where.port});
    options_.peers = options_.voters;
    node_.set_at["controller_quorum_voters"] = at(quorum_key());
  }

  void join_quorum() {
    if (voters_.contains(options_.node_id))
      return reject(quorum_key(), "contains this node's id, but the node is not a controller",
                    "correct node.id, or add controller to process.roles");
    std::string seeds{voters_.empty() ? value("controller.quorum.bootstrap.servers") : ""};
    for (const auto& [id, where] : voters_)
      seeds += (seeds.empty() ? "" : ",") + where.to_string();
    auto is_remote = [](const address& seed) { return !is_loopback(seed.host); };
    if (!options_.allows_remote_peers() && !node_.has("join")
        && std::ranges::any_of(parse_addresses(seeds).value_or(std::vector<address>{}), is_remote))
      return reject_remote_peers();
    if (!seeds.empty() && node_.set_at.emplace("join", at(quorum_key())).second)
      options_.join = seeds;
    auto listeners = effective_listeners(options_);
    if (!options_.joins() || node_.has("peer_listener") || listeners.empty())
      return;
    auto named = std::ranges::find(listeners, strings::lower(value("inter.broker.listener.name")),
                                   [](auto& one) { return strings::lower(one.name); });
    const auto& base = named == listeners.end() ? listeners.front() : *named;
    if (base.port == 0 || base.port > UINT16_MAX - peer_port_distance)
      return; // node_reading::check() asks for peer_listener
    auto port = static_cast<std::uint16_t>(base.port + peer_port_distance);
    set_peer_listener({base.host, port}, {base.advertised_host.empty() ? base.host : base.advertised_host, port});
  }

  node_reading& node_;
  node_options& options_;
  std::vector<named_address> bound_;
  std::vector<named_address> advertised_;
  std::map<std::int32_t, address> voters_;
};

} // namespace

const std::vector<listed_option>& kafka_network_keys() {
  static const std::vector<listed_option> keys{
      {"listeners", "none", "words", "", "NAME://HOST:PORT for each listener; the controller's becomes peer_listener."},
      {"advertised.listeners", "none", "words", "", "NAME://HOST:PORT that clients are told for each listener."},
      {"listener.security.protocol.map", "none", "words", "",
       "NAME:PROTOCOL for listeners that are not named after their protocol."},
      {"controller.listener.names", "CONTROLLER", "words", "", "The listeners that are not for clients."},
      {"inter.broker.listener.name", "the first", "text", "",
       "A broker that is no controller has its peer_listener 100 ports above this listener, by default."},
      {"controller.quorum.voters", "none", "words", "", "ID@HOST:PORT for each controller that founds the cluster."},
      {"controller.quorum.bootstrap.servers", "none", "words", "",
       "Sets join on a broker; a controller may name only itself."},
  };
  return keys;
}

bool is_kafka_network_key(const std::string& key) {
  return std::ranges::count(kafka_network_keys(), key, &listed_option::name) > 0
         || matches_any("listener.name.*.ssl.keystore.location listener.name.*.ssl.truststore.location "
                        "listener.name.*.ssl.client.auth listener.name.*.ssl.keystore.password "
                        "listener.name.*.ssl.key.password listener.name.*.ssl.truststore.password",
                        key);
}

void resolve_kafka_network(node_reading& node, bool is_member) {
  if (!node.kafka_network.empty())
    network_resolver{node}.resolve(is_member);
}

} // namespace troupe::config
