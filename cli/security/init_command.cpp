// troupe init: writes the files of a new cluster.
#include "cli/cert/key_files.hpp"
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "config/node/listener.hpp"
#include "config/text/text.hpp"
#include "config/topology.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/text.hpp"

#include <filesystem>
#include <ostream>

namespace troupe::command {

namespace {

struct init_arguments {
  std::string directory;
  bool is_secure = false;
  bool is_json = false;
  std::vector<std::string> hosts = std::vector<std::string>(3, "127.0.0.1");
  config::cluster_options ports;
};

/// Content by path, relative to the directory.
using cluster_files = std::map<std::string, std::string>;

std::string initial_topology(const init_arguments& arguments, const std::filesystem::path& root) {
  auto path = [&](const char* name) { return config::quoted_value((root / name).string()); };
  auto text = "data_directory = " + path("data") + "\nkafka_port = " + std::to_string(arguments.ports.kafka_port)
              + "\npeer_port = " + std::to_string(arguments.ports.peer_port)
              + "\nadmin_port = " + std::to_string(arguments.ports.admin_port) + '\n';
  text +=
      "\n# The cluster's id begins with this. A node with an empty disk joins no other cluster.\ncluster_id_prefix = \""
      + security::random_text(10) + "\"\n";
  text +=
      "\n# Even out the brokers, and recreate the replicas of one that is away for 15 minutes.\nauto_balance = true\n";
  text += "\n# With an object_store, `troupe restore --topic` can bring a deleted topic back for so long.\n"
          "remote_deletion_delay_ms = \"1d\"\n";
  text += "\n# A write to a mistyped topic fails, instead of creating that topic.\nauto_create_topics_enable = false\n";
  if (arguments.is_secure) {
    text += "\nsecurity_protocol = \"SASL_SSL\"\ntls_directory = " + path("certs") + '\n';
    text += "ssl_principal_mapping_rules = 'RULE:^CN=([^,]+)$/$1/,DEFAULT'\n";
    text += "authorizer_enable = true\nsuper_users = [\"User:admin\"]\n";
    text += "audit_log_file = " + path("audit/{name}.log") + '\n';
    text += "\n# The first user, created once. Change its password with `troupe user alter`.\n";
    text += "bootstrap_user = \"admin\"\nbootstrap_password_file = " + path("admin.password") + '\n';
    text += "\n# The credentials of `troupe up`, `plan` and `apply`.\nclient_properties_file = \"client.properties\"\n";
  }
  std::map<std::string, std::int32_t> nodes_on;
  for (std::int32_t id = 0; const auto& host : arguments.hosts) {
    ++id;
    text += "\n[[node]]\nid = " + std::to_string(id) + "\nhost = " + config::quoted_value(host) + '\n';
    if (!config::is_loopback(host) && !net::canonical_ip(host))
      text += "bind_host = \"::\" # every interface, whatever the name resolves to on that machine\n";
    auto port = static_cast<std::uint16_t>(arguments.ports.admin_port + nodes_on[host]++);
    if (arguments.is_secure)
      text += "admin_listener = " + config::quoted_value(config::written_address(host, port) + ",tls") + '\n';
    if (host.find(':') == std::string::npos && !config::is_loopback(host))
      text += "admin_allowed_hosts = " + config::quoted_value(host) + '\n';
  }
  return text;
}

std::string host_for_clients(const config::node_options& node) {
  const auto& listener = node.listeners.front();
  return listener.advertised_host.empty() ? listener.host : listener.advertised_host;
}

result<void> add_initial_certificates(const config::topology& cluster, cluster_files& files) {
  constexpr std::int64_t year_s = 365 * 86'400;
  auto add = [&](const std::string& name, const security::key_pair& pair) {
    files[certificate_path("certs", name)] = pair.certificate;
    files[key_path("certs", name)] = pair.key;
  };
  auto authority = security::make_authority("Troupe cluster CA", {.until_s = 10 * year_s});
  if (!authority)
    return fail(std::move(authority));
  add("ca", *authority);
  for (const auto& node : cluster.nodes) {
    std::vector hosts{host_for_clients(node)};
    if (config::is_loopback(hosts.front()))
      hosts.emplace_back(hosts.front() == "localhost" ? "127.0.0.1" : "localhost");
    auto pair = security::make_node_certificate(*authority, node_id{node.node_id}, hosts, {.until_s = year_s});
    if (!pair)
      return fail(std::move(pair));
    add("node-" + std::to_string(node.node_id), *pair);
  }
  return {};
}

// The CA is inside client.properties, so that the file works wherever it is copied.
void add_initial_credentials(const std::filesystem::path& root, cluster_files& files) {
  const std::string common = "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\n";
  auto password = security::random_text(32);
  files["admin.password"] = password + '\n';
  files["kcat.conf"] += common + "sasl.username=admin\nsasl.password=" + password
                        + "\nssl.ca.location=" + (root / "certs/ca.pem").string() + '\n';
  auto& java = files["client.properties"];
  java += common
          + "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"admin\" "
            "password=\""
          + password + "\";\n";
  java += "ssl.truststore.type=PEM\nssl.truststore.certificates=";
  for (auto line : strings::split(files["certs/ca.pem"], '\n'))
    java += line.empty() ? "\n" : "\\\n  " + std::string{line} + "\\n";
}

result<cluster_files> initial_files(const init_arguments& arguments, const std::filesystem::path& root) {
  if (printable(root.string()) != root.string() || root.string().find('{') != std::string::npos)
    return fail(errc::invalid_argument, "the path must be UTF-8 without control characters or '{'");
  cluster_files files{{"cluster.toml", initial_topology(arguments, root)}};
  auto cluster = config::parse_topology(files["cluster.toml"], "cluster.toml");
  if (!cluster)
    return fail(errc::invalid_argument,
                "check --hosts and the ports: " + cluster.error().front().what + ": " + cluster.error().front().hint);
  std::string servers;
  for (const auto& node : cluster->nodes)
    servers +=
        (servers.empty() ? "" : ",") + config::written_address(host_for_clients(node), node.listeners.front().port);
  files["client.properties"] = files["kcat.conf"] = "bootstrap.servers=" + servers + '\n';
  if (!arguments.is_secure)
    return files;
  if (auto added = add_initial_certificates(*cluster, files); !added)
    return fail(errc::invalid_argument, "check --hosts: " + added.error().detail);
  add_initial_credentials(root, files);
  return files;
}

result<void> write_initial_files(const std::filesystem::path& root, const cluster_files& files) {
  std::error_code failure;
  for (const auto& [name, content] : files)
    if (std::filesystem::exists(root / name, failure))
      return fail(errc::already_exists, (root / name).string() + " already exists: choose another directory");
  for (const auto& [name, content] : files) {
    std::filesystem::create_directories((root / name).parent_path(), failure);
    if (failure)
      return fail(errc::io_error, "cannot create " + (root / name).parent_path().string() + ": " + failure.message());
    if (auto written = write_new_file(root / name, content, !name.ends_with(".pem") && !name.ends_with(".toml"));
        !written)
      return written;
  }
  return {};
}

int initialize_cluster(const init_arguments& arguments, const streams& to) {
  std::error_code failure;
  auto root = std::filesystem::absolute(arguments.directory, failure).lexically_normal();
  if (failure)
    return report_usage(to, {errc::invalid_argument, "'" + arguments.directory + "' is not a usable directory"});
  auto files = initial_files(arguments, root);
  if (!files)
    return report_usage(to, files.error());
  if (auto written = write_initial_files(root, *files); !written)
    return report(to, written.error());
  if (arguments.is_json) {
    to.out << to_line({{"directory", root.string()},
                       {"hosts", arguments.hosts},
                       {"files", json_array(*files, [](const auto& file) { return file.first; })}});
    return exit_done;
  }
  auto path = [&](const char* name) { return (std::filesystem::path{arguments.directory} / name).string(); };
  to.out << "Wrote the files of a " << arguments.hosts.size() << "-node cluster to " << arguments.directory << ".\n";
  if (arguments.is_secure)
    to.out << "The password of the user admin is in admin.password, client.properties and kcat.conf.\n"
              "The node certificates expire in a year. certs/ca.key can issue more: keep it off the nodes.\n";
  if (std::all_of(arguments.hosts.begin(), arguments.hosts.end(),
                  [](auto& host) { return config::is_loopback(host); })) {
    to.out << "\nStart it:\n  troupe up " << path("cluster.toml") << '\n';
  } else {
    to.out << "\nCopy cluster.toml, admin.password, client.properties, certs/ca.pem and the node's own\n"
           << "certs/node-N.* to " << root.string() << " on each host, and start the nodes:\n";
    for (std::size_t i = 0; i < arguments.hosts.size(); ++i)
      to.out << "  troupe node " << (root / "cluster.toml").string() << " --name n" << i + 1 << "  # on "
             << arguments.hosts[i] << '\n';
  }
  to.out << "\nUse it:\n  troupe topic list --command-config " << path("client.properties") << "\n  kcat -F "
         << path("kcat.conf") << " -L\n";
  return exit_done;
}

} // namespace

void add_init_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<init_arguments>();
  auto* init = add_command(app, "init", "Write the topology and client configuration of a new cluster.",
                           "  troupe init --secure ./cluster\n  troupe init --secure ./cluster --hosts "
                           "a.example.com,b.example.com,c.example.com\n");
  init->add_option("DIR", arguments->directory, "Output directory; created if missing")->required();
  auto* secure = init->add_flag("--secure", arguments->is_secure,
                                "Enable TLS, SCRAM, ACLs and the audit log, with certificates and an admin user");
  init->add_option("--hosts", arguments->hosts, "One node on each of these hosts; by default three local nodes")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("HOST,...")
      ->needs(secure);
  auto& ports = arguments->ports;
  for (const auto& [kind, port] : {std::pair<std::string, std::int32_t*>{"kafka", &ports.kafka_port},
                                   {"peer", &ports.peer_port},
                                   {"admin", &ports.admin_port}})
    init->add_option("--" + kind + "-port", *port, "The " + kind + " port of the first node on a host")
        ->check(CLI::Range(1, 65'000))
        ->type_name("[" + std::to_string(*port) + "]");
  add_json_flag(*init, arguments->is_json, "Print one JSON object");
  init->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return initialize_cluster(*arguments, to); }; });
}

} // namespace troupe::command
