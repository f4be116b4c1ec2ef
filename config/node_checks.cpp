// The checks and derived values that need all of a node's options to have been read.
#include "config/admin_listener.hpp"
#include "config/listener.hpp"
#include "config/listener_security.hpp"
#include "config/node_reading.hpp"
#include "config/quantity.hpp"
#include "config/security_checks.hpp"
#include "config/text.hpp"

#include <utility>

namespace troupe::config {

namespace {

/// Names of nodes become names of folders, and stand in lists with commas between.
bool is_plain_name(std::string_view name) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  constexpr std::size_t length_max = 64;
  return !name.empty() && name.size() <= length_max && name.front() != '.' && name.front() != '-'
         && name.find_first_not_of(allowed) == name.npos;
}

} // namespace

// Expanding ~ instead would move a node that has run with such a path away from its data.
void node_reading::check_paths() {
  if (options.data_directory.starts_with('~'))
    found.push_back({where("data_directory"), "'data_directory' begins with ~, which only a shell expands",
                     "write the full path, or ./~ for a directory that is really named so"});
  if (options.tls_ca_file.starts_with('~') || options.tls_certificate_file.starts_with('~')
      || options.tls_key_file.starts_with('~'))
    found.push_back({where("tls_ca_file"), "the path of a TLS file begins with ~, which only a shell expands",
                     "write the full path"});
}

void node_reading::check_allowed_hosts() {
  std::string hosts;
  for (auto written : split_trimmed(options.admin_allowed_hosts, ',')) {
    std::string host{written};
    for (auto& c : host)
      c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    if (host != "*" && host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != std::string::npos)
      found.push_back({where("admin_allowed_hosts"), "'admin_allowed_hosts' contains " + quoted_value(written),
                       "write whole host names without a scheme or port, or * for any; IP addresses need no entry"});
    else if (!host.empty())
      hosts.append(hosts.empty() ? "" : ",").append(host);
  }
  options.admin_allowed_hosts = std::move(hosts);
}

void node_reading::check_cluster() {
  if (!is_plain_name(options.name))
    found.push_back({where("name"), "'name' is \"" + options.name + "\"",
                     "use up to 64 letters, digits, '.', '_' and '-', and begin with a letter or digit"});
  if (options.broker_heartbeat_interval_ms * 2 > options.broker_session_timeout_ms)
    found.push_back({said("broker_heartbeat_interval_ms") ? where("broker_heartbeat_interval_ms")
                                                          : where("broker_session_timeout_ms"),
                     "a single lost heartbeat would expire the broker's session",
                     "'broker_session_timeout_ms' must be at least twice 'broker_heartbeat_interval_ms', which is "
                         + format_duration(options.broker_heartbeat_interval_ms)});
  for (auto [name, file] : {std::pair{"tls_ca_file", &options.tls_ca_file},
                            {"tls_certificate_file", &options.tls_certificate_file},
                            {"tls_key_file", &options.tls_key_file}})
    if (file->empty() && !(options.tls_ca_file + options.tls_certificate_file + options.tls_key_file).empty()) {
      found.push_back({where("tls_ca_file"), "'" + std::string{name} + "' is missing",
                       "TLS between nodes requires tls_ca_file, tls_certificate_file and tls_key_file"});
      break;
    }
  check_peer_listener();
  check_join();
}

void node_reading::check_peer_listener() {
  if (options.peer_listener.empty())
    return;
  auto peer = parse_address(options.peer_listener);
  if (!peer)
    found.push_back({where("peer_listener"), "'peer_listener' is \"" + options.peer_listener + "\"",
                     "write HOST:PORT, such as 127.0.0.1:9192"});
  else if (peer->port == 0)
    found.push_back({where("peer_listener"), "'peer_listener' has port 0", "the other nodes must know the port"});
  else if (is_unspecified(peer->host))
    found.push_back({where("peer_listener"), "'peer_listener' is " + options.peer_listener,
                     "use an address at which the other nodes can reach this node"});
  else if (!is_loopback(peer->host) && !options.has_tls())
    found.push_back({where("peer_listener"),
                     "'peer_listener' " + options.peer_listener + " of node '" + options.name
                         + "' is reachable from other machines without TLS",
                     "create certificates with `troupe cert` and set tls_directory at the top of the file, or listen "
                     "on 127.0.0.1"});
}

void node_reading::derive_from_join() {
  if (options.is_worker_only())
    options.listeners.clear();
  if (options.joins() && !said("roles"))
    options.roles = "broker";
  if (options.joins() && !said("default_replication_factor"))
    options.default_replication_factor = replicas_by_default;
}

void node_reading::check_join() {
  if (!options.joins())
    return;
  auto say = [&](std::string_view option, std::string what, std::string hint) {
    found.push_back({where(option), std::move(what), std::move(hint)});
  };
  auto seeds = parse_addresses(options.join);
  if (!seeds)
    say("join", "'join' is \"" + options.join + "\"", "write HOST:PORT, or a comma-separated list of them");
  for (auto& seed : seeds.value_or(std::vector<address>{})) {
    auto written = written_address(seed.host, seed.port);
    if (seed.port == 0 || is_unspecified(seed.host))
      say("join", "'join' names " + written, "use the address of another node's peer listener");
    else if (!is_loopback(seed.host) && !options.has_tls())
      say("join", "'join' names " + written + " on another machine, but TLS is not configured",
          "create certificates with `troupe cert` and set tls_directory or the three tls_*_file options");
  }
  if (options.peer_listener.empty())
    say("join", "a node with 'join' has no 'peer_listener'", "write HOST:PORT where the other nodes reach it");
  if (options.is_controller())
    say("roles", "a node with 'join' cannot start as a controller",
        "remove 'roles'; after it has joined, promote it with `troupe cluster add-controller`");
}

void node_reading::check() {
  options.offsets_topic_replication_factor_is_set = said("offsets_topic_replication_factor");
  options.transaction_state_log_replication_factor_is_set = said("transaction_state_log_replication_factor");
  if (options.data_directory.empty())
    found.push_back({where("data_directory"), "'data_directory' is empty", "specify a directory"});
  if (auto admin = parse_admin_listener(options.admin_listener, where("admin_listener")); !admin)
    append(found, std::move(admin.error()));
  else if (auto problem = *admin ? security_problem(admin_security(**admin, options)) : ""; !problem.empty())
    found.push_back({where("admin_listener"), "'admin_listener' is misconfigured", problem});
  if (!parse_connection_overrides(options.max_connections_per_ip_overrides))
    found.push_back({where("max_connections_per_ip_overrides"),
                     "'max_connections_per_ip_overrides' is " + quoted_value(options.max_connections_per_ip_overrides),
                     "write IP:COUNT, such as 10.0.0.7:200, or a list of them"});
  if (options.journal_file_bytes % static_cast<std::int64_t>(limits::block_size_bytes) != 0)
    found.push_back({where("journal_file_bytes"), "'journal_file_bytes' is not a multiple of the disk block size",
                     "it must be a multiple of 4KiB"});
  check_paths();
  check_allowed_hosts();
  for (auto& problem : check_security_options(options))
    found.push_back({where(problem.option), "'" + std::string{problem.option} + "' is invalid", problem.message});
  check_cluster();
  auto of_listeners = check_listeners(effective_listeners(options), listener_places);
  if (!has("listeners") && !listener_places.empty())
    for (auto& wrong : of_listeners)
      if (wrong.what.ends_with("authentication") || wrong.what.ends_with("for clients"))
        wrong.hint =
            std::string{"write listen = \"HOST:PORT,insecure\""} + (has("listen") ? "" : " under this [[node]]")
            + " to allow unauthenticated read and write access; append ',advertised=HOST:PORT' if clients need "
              "another address";
  append(found, std::move(of_listeners));
}

} // namespace troupe::config
