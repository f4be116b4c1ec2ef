#include "cli/common/session.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/wire/describe_cluster.hpp"

#include <troupe/kafka_request.hpp>

#include <algorithm>
#include <spdlog/spdlog.h>
#include <sstream>
#include <troupe/remote_cluster.hpp>

namespace troupe::command {

namespace {

struct command_system_config : remote::client_system_config {
  command_system_config() { set("scheduler.max-threads", 2); }
};

result<std::string> parse_server(const std::string& text) {
  auto scheme = text.find("://"); // Kafka's clients ignore it too
  auto address = config::parse_address(scheme == text.npos ? text : text.substr(scheme + 3));
  if (!address)
    return fail(errc::invalid_argument, "'" + text + "' is not a valid address: use HOST:PORT, such as 127.0.0.1:9092");
  return to_string(*address);
}

result<void> apply_properties(const std::string& path, remote::remote_options& options) {
  auto properties = security::read_client_properties(path);
  if (!properties)
    return fail(std::move(properties));
  options.security = std::move(properties->security);
  if (!properties->client_id.empty())
    options.client_id = properties->client_id;
  if (!options.servers.empty())
    return {};
  return parse_servers(properties->bootstrap_servers).transform([&](const auto& servers) {
    options.servers = servers;
  });
}

result<remote::remote_options> to_remote_options(const connection_arguments& arguments) {
  remote::remote_options options;
  options.servers = arguments.servers;
  if (!arguments.command_config.empty())
    if (auto applied = apply_properties(arguments.command_config, options); !applied)
      return fail(std::move(applied));
  if (options.servers.empty())
    options.servers = remote::remote_options{}.servers;
  for (auto& text : options.servers) {
    auto server = parse_server(text);
    if (!server)
      return fail(std::move(server));
    text = *server;
  }
  options.reconnect_backoff_max_ms = 100;
  options.buffer_memory_bytes = 2 * limits::frame_max_bytes;
  return check(options).transform([&] { return std::move(options); });
}

/// Whether the first server that responds is cut off from its cluster, and would answer from stale metadata.
bool is_isolated(const cluster_access& cluster, const connection_arguments& arguments) {
  auto response = client::call<wire::describe_cluster_response>(
      cluster, client::destination::any_broker(),
      wire::describe_cluster_request{.include_fenced_brokers = true, .include_sickness = true},
      {arguments.timeout_ms / 4});
  return response
         && std::ranges::any_of(response->brokers, [](const auto& one) { return one.sickness_cause == "isolated"; });
}

} // namespace

result<std::vector<std::string>> parse_servers(std::string list) {
  std::ranges::replace(list, ',', ' ');
  std::istringstream words{list};
  std::vector<std::string> servers;
  for (std::string word; words >> word;) {
    auto server = parse_server(word);
    if (!server)
      return fail(std::move(server));
    servers.push_back(*server);
  }
  return servers;
}

struct session::parts {
  parts(remote::remote_options connecting, const admin_client_options& waiting)
      : options(std::move(connecting)), cluster(system, options), client(cluster.access(), waiting) {}

  remote::remote_options options;
  command_system_config settings;
  caf::actor_system system{settings};
  remote::remote_cluster cluster;
  admin_client client;
};

result<std::unique_ptr<session>> session::open(const connection_arguments& arguments) {
  auto options = to_remote_options(arguments);
  if (!options)
    return fail(std::move(options));
  spdlog::debug("servers {}; {}; user '{}'; settings from '{}'", strings::join(options->servers, ","),
                security::name(options->security.protocol), options->security.username, arguments.command_config);
  admin_client_options waiting{.timeout_ms = arguments.timeout_ms, .bootstrap_wait_ms = arguments.wait_ms};
  auto opened = std::make_unique<parts>(*options, waiting);
  auto& servers = options->servers;
  for (auto left = servers.size(); servers.size() > 1 && left > 0 && is_isolated(opened->cluster.access(), arguments);
       --left) {
    std::ranges::rotate(servers, servers.begin() + 1);
    opened = std::make_unique<parts>(*options, waiting);
  }
  return std::unique_ptr<session>{new session{std::move(opened), arguments.command_config}};
}

session::session(std::unique_ptr<parts> opened, std::string properties_file)
    : parts_(std::move(opened)), properties_file_(std::move(properties_file)) {}
session::~session() = default;

admin_client& session::admin() { return parts_->client; }
const std::vector<std::string>& session::servers() const { return parts_->options.servers; }
const security::client_security& session::credentials() const { return parts_->options.security; }
std::uint64_t session::reconnects() const { return parts_->cluster.reconnects(); }

result<void> session::check_login() {
  auto state = parts_->cluster.wait({});
  return !state && state.error() == errc::authentication_failed ? state : result<void>{};
}

} // namespace troupe::command
