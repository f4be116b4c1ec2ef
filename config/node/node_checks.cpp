// The checks and derived values that need all of a node's options to have been read.
#include "config/node/admin_listener.hpp"
#include "config/node/allowed_url.hpp"
#include "config/node/data_directories.hpp"
#include "config/node/http_listener.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "config/node/node_reading.hpp"
#include "config/node/registry_listener.hpp"
#include "config/node/security_checks.hpp"
#include "config/node/store_checks.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/directories/directory_paths.hpp"

#include <cctype>
#include <filesystem>
#include <utility>

namespace troupe::config {

namespace {

constexpr std::int64_t memory_min_bytes = 128 * limits::mib;

/// Names of nodes become names of folders, and stand in lists with commas between.
bool is_plain_name(std::string_view name) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  constexpr std::size_t length_max = 64;
  return !name.empty() && name.size() <= length_max && name.front() != '.' && name.front() != '-'
         && name.find_first_not_of(allowed) == name.npos;
}

} // namespace

void node_reading::expand_home(const std::optional<std::string>& home) {
  auto expand = [&](std::string_view option, std::string& path) {
    if (!path.starts_with('~'))
      return;
    auto subject = "'" + std::string{option} + "' ";
    // Release 0.1 took ~ literally, and a node must not lose sight of its data.
    if (std::error_code unused; std::filesystem::exists(path, unused))
      warnings.push_back({where(option), subject + "names the existing path ./" + path + ", not the home directory",
                          "move it and write the full path"});
    else if (path.size() > 1 && path[1] != '/')
      found.push_back(
          {where(option), subject + "begins with ~USER, which only a shell expands", "write the full path"});
    else if (home.value_or("").empty())
      found.push_back({where(option), subject + "begins with ~, but HOME is not set", "write the full path"});
    else
      path.replace(0, 1, *home);
  };
  for (auto& row : node_option_table())
    if (row.kind == option_kind::text && matches_any("*_file *_directory *_url", std::string{row.name}))
      expand(row.name, options.*std::get<std::string node_options::*>(row.member));
  for (auto& listener : options.listeners)
    for (auto* file : {&listener.ssl_certificate_file, &listener.ssl_key_file, &listener.ssl_ca_file})
      expand("listeners", *file);
  std::string directories;
  for (auto entry : split_trimmed(options.file_directories, ',')) {
    std::string directory{entry};
    expand("file_directories", directory);
    directories += ',' + directory;
  }
  options.file_directories = directories.substr(1);
  change_extra_directories(options, [&](std::string& path) { expand("extra_data_directories", path); });
}

void node_reading::check_allowed_hosts() {
  std::string hosts;
  for (auto written : split_trimmed(options.admin_allowed_hosts, ',')) {
    auto host = strings::lower(written);
    if (host != "*" && host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != std::string::npos)
      found.push_back({where("admin_allowed_hosts"), "'admin_allowed_hosts' contains " + quoted_value(written),
                       "write whole host names without a scheme or port, or * for any; IP addresses need no entry"});
    else if (!host.empty())
      hosts.append(hosts.empty() ? "" : ",").append(host);
  }
  options.admin_allowed_hosts = std::move(hosts);
}

void node_reading::check_allowed_urls() {
  for (auto url : split_trimmed(options.allowed_urls, ','))
    if (url.find_first_of("*?#") != url.npos)
      found.push_back({where("allowed_urls"), "'allowed_urls' contains a wildcard, a query or a fragment",
                       "write a URL such as https://example.com/hooks, which also allows the paths below it"});
    else if (auto valid = comparable_allowed_url(std::string{url}); !valid && !url.empty())
      found.push_back({where("allowed_urls"), "'allowed_urls' contains an invalid URL", valid.error().detail});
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
  check_peer_address("peer_listener", options.peer_listener, !options.advertised_peer_listener.empty());
  check_peer_address("advertised_peer_listener", options.advertised_peer_listener, false);
  if (options.peer_listener.empty() && !options.advertised_peer_listener.empty())
    found.push_back({where("advertised_peer_listener"), "'advertised_peer_listener' is set without 'peer_listener'",
                     "set both, or neither for a standalone node"});
  check_join();
}

void node_reading::check_peer_address(const std::string& option, const std::string& text, bool may_be_wildcard) {
  if (text.empty())
    return;
  auto peer = parse_address(text);
  auto subject = "'" + option + "' ";
  if (!peer)
    found.push_back({where(option), subject + "is \"" + text + "\"", "write HOST:PORT, such as 127.0.0.1:9192"});
  else if (peer->port == 0)
    found.push_back({where(option), subject + "has port 0", "the other nodes must know the port"});
  else if (is_unspecified(peer->host) && !may_be_wildcard)
    found.push_back(
        {where(option), subject + "is " + text, "use an address at which the other nodes can reach this node"});
  else if (!is_loopback(peer->host) && !options.allows_remote_peers())
    found.push_back({where(option),
                     subject + text + " of node '" + options.name + "' is reachable from other machines without TLS",
                     "create certificates with `troupe cert` and set tls_directory at the top of the file, or listen "
                     "on 127.0.0.1; for development only, set allow_insecure_peers"});
}

void node_reading::derive_from_join() {
  if (options.is_worker_only())
    options.listeners.clear();
  if (options.joins() && !said("roles")) {
    options.roles = "broker";
    options.is_spare_controller = true;
  }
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
    else if (!is_loopback(seed.host) && !options.allows_remote_peers())
      say("join", "'join' names " + written + " on another machine, but TLS is not configured",
          "create certificates with `troupe cert` and set tls_directory or the three tls_*_file options; for "
          "development only, set allow_insecure_peers");
  }
  if (options.peer_listener.empty())
    say("join", "a node with 'join' has no 'peer_listener'", "write HOST:PORT where the other nodes reach it");
  if (options.is_controller())
    say("roles", "a node with 'join' cannot start as a controller",
        "remove 'roles'; after it has joined, promote it with `troupe cluster add-controller`");
}

void node_reading::check() {
  auto has_kafka_quorum = has("controller_quorum_voters") || kafka_network.contains("controller.quorum.voters")
                          || kafka_network.contains("controller.quorum.bootstrap.servers");
  options.default_replication_factor_grows =
      !options.peer_listener.empty() && !said("default_replication_factor") && !has_kafka_quorum;
  options.authorizer_enable_is_set = said("authorizer_enable");
  options.names_sasl_mechanisms = said("sasl_enabled_mechanisms");
  options.offsets_topic_replication_factor_is_set = said("offsets_topic_replication_factor");
  options.transaction_state_log_replication_factor_is_set = said("transaction_state_log_replication_factor");
  if (options.data_directory.empty())
    found.push_back({where("data_directory"), "'data_directory' is empty", "specify a directory"});
  else if (auto conflict = directories::path_conflict(data_directories_of(options)))
    found.push_back({where("extra_data_directories"), std::move(*conflict), "list one directory for each disk"});
  if (auto problem = directories::cordon_problem(options.cordoned_log_dirs, data_directories_of(options));
      problem && options.is_broker())
    found.push_back(
        {where("cordoned_log_dirs"), std::move(*problem), "list some of this node's data directories, or *"});
  if (auto admin = parse_admin_listener(options.admin_listener, where("admin_listener")); !admin)
    append(found, std::move(admin.error()));
  else if (auto problem = *admin ? security_problem(admin_security(**admin, options)) : ""; !problem.empty())
    found.push_back({where("admin_listener"), "'admin_listener' is misconfigured", problem});
  append(found, check_registry_options(options, where("schema_registry_listener"), where("schema_registry_url")));
  append(found, check_http_listener(options, where("http_listener")));
  if (auto origins = http_origins(options, where("http_allowed_origins")); !origins)
    append(found, std::move(origins.error()));
  if (!parse_connection_overrides(options.max_connections_per_ip_overrides))
    found.push_back({where("max_connections_per_ip_overrides"),
                     "'max_connections_per_ip_overrides' is " + quoted_value(options.max_connections_per_ip_overrides),
                     "write IP:COUNT, such as 10.0.0.7:200, or a list of them"});
  if (const auto& prefix = options.cluster_id_prefix;
      prefix.size() > 12 || !std::ranges::all_of(prefix, [](unsigned char c) { return std::isalnum(c) != 0; }))
    found.push_back({where("cluster_id_prefix"), "'cluster_id_prefix' is " + quoted_value(prefix),
                     "use up to 12 letters and digits"});
  if (auto problem = journal_directory_problem(options))
    found.push_back({where("journal_directory"), std::move(*problem), "name a directory on the journal's volume"});
  if (options.journal_file_bytes % static_cast<std::int64_t>(limits::block_size_bytes) != 0)
    found.push_back({where("journal_file_bytes"), "'journal_file_bytes' is not a multiple of the disk block size",
                     "it must be a multiple of 4KiB"});
  if (options.memory_bytes > 0 && options.memory_bytes < memory_min_bytes)
    found.push_back({where("memory_bytes"), "'memory_bytes' is " + format_size(options.memory_bytes),
                     "it must be 0 or at least " + format_size(memory_min_bytes)});
  check_allowed_hosts();
  check_allowed_urls();
  for (auto& problem : check_security_options(options))
    found.push_back({where(problem.option), "'" + std::string{problem.option} + "' is invalid", problem.message});
  check_cluster();
  check_store_options(*this);
  for (auto& listener : options.listeners)
    listener.insecure |= options.allow_insecure_listeners;
  auto of_listeners = check_listeners(effective_listeners(options), listener_places);
  if (!has("listeners") && !listener_places.empty())
    for (auto& wrong : of_listeners)
      if (wrong.what.ends_with("authentication") || wrong.what.ends_with("for clients"))
        wrong.hint =
            std::string{"write listen = \"HOST:PORT,insecure\""} + (has("listen") ? "" : " under this [[node]]")
            + " to allow unauthenticated read and write access; append ',advertised=HOST:PORT' if clients need "
              "another address";
  if (kafka_network.contains("listeners") && !superseded.contains("listeners"))
    for (auto& wrong : of_listeners) {
      if (wrong.what.find("is reachable") != std::string::npos)
        wrong.hint = "use SASL_SSL, listen on localhost, or accept the risk with allow.insecure.listeners=true";
      else if (wrong.what.ends_with("for clients"))
        wrong.hint = "add it to advertised.listeners";
    }
  append(found, std::move(of_listeners));
}

} // namespace troupe::config
