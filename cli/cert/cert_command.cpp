// troupe cert: a certificate authority, and node, server and client certificates.
#include "cli/cert/key_files.hpp"
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "config/text/text.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/text.hpp"

#include <filesystem>
#include <memory>
#include <ostream>

namespace troupe::command {

namespace {

constexpr auto authority_name = "ca";
constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::int64_t days_max = 36'500;

struct cert_arguments {
  std::string directory;
  std::string name = "Troupe test authority";
  std::int32_t node = -1;
  std::vector<std::string> hosts;
  std::string user;
  std::int64_t days = 0;
  bool force = false;
  bool is_json = false;

  security::validity valid() const { return {security::validity{}.from_s, days * seconds_per_day}; }
};

int print_cert_json(const cert_arguments& arguments, const streams& to, const std::string& directory,
                    const std::string& name) {
  to.out << to_line({{"ca_file", certificate_path(directory, authority_name)},
                     {"certificate_file", certificate_path(directory, name)},
                     {"key_file", key_path(directory, name)},
                     {"days", arguments.days}});
  return exit_done;
}

int make_authority_files(const cert_arguments& arguments, const streams& to) {
  auto made = security::make_authority(arguments.name, arguments.valid());
  if (!made)
    return report(to, made.error());
  if (auto written = write_key_pair(arguments.directory, authority_name, *made, arguments.force); !written)
    return report(to, written.error());
  if (arguments.is_json)
    return print_cert_json(arguments, to, arguments.directory, authority_name);
  to.out << "Created the certificate authority " << certificate_path(arguments.directory, authority_name)
         << ", valid for " << arguments.days << " days.\nAnyone with " << key_path(arguments.directory, authority_name)
         << " can add nodes and clients: keep it off the nodes.\n";
  return exit_done;
}

/// Writes the certificate that `make(authority)` returns as NAME.pem and NAME.key. Returns the absolute directory.
template <class Make>
result<std::string> issue_files(const cert_arguments& arguments, const std::string& name, Make make) {
  auto authority = read_key_pair(arguments.directory, authority_name);
  if (!authority)
    return fail(errc::not_found, operations::sentence_of(authority.error()) + "; run `troupe cert authority "
                                     + arguments.directory + "` first to create a certificate authority");
  auto made = make(*authority);
  if (!made)
    return fail(std::move(made));
  if (auto written = write_key_pair(arguments.directory, name, *made, arguments.force); !written)
    return fail(std::move(written));
  auto directory = std::filesystem::absolute(arguments.directory).lexically_normal().string();
  if (directory.size() > 1 && directory.back() == '/')
    directory.pop_back();
  return directory;
}

int make_server_files(const cert_arguments& arguments, const streams& to) {
  auto name = "server-" + arguments.hosts.front();
  std::replace(name.begin(), name.end(), '*', '_');
  auto directory = issue_files(arguments, name, [&](const security::key_pair& authority) {
    return security::make_server_certificate(authority, arguments.hosts, arguments.valid());
  });
  if (!directory)
    return report(to, directory.error());
  if (arguments.is_json)
    return print_cert_json(arguments, to, *directory, name);
  to.out << "# Valid for " << arguments.days << " days. Add to the node's or the listener's configuration:\n"
         << "ssl_ca_file = " << config::quoted_value(certificate_path(*directory, authority_name)) << '\n'
         << "ssl_certificate_file = " << config::quoted_value(certificate_path(*directory, name)) << '\n'
         << "ssl_key_file = " << config::quoted_value(key_path(*directory, name)) << '\n';
  return exit_done;
}

int make_client_files(const cert_arguments& arguments, const streams& to) {
  constexpr std::size_t common_name_max = 64;
  const auto& user = arguments.user;
  if (user.empty() || user != printable(user) || character_count(user) > common_name_max || user.find('/') != user.npos)
    return report_usage(to, {errc::invalid_argument, "--user must have 1 to 64 printable characters other than '/'"});
  auto name = "client-" + user;
  auto directory = issue_files(arguments, name, [&](const security::key_pair& authority) {
    auto pair = security::make_client_certificate(authority, user, arguments.valid());
    if (pair)
      pair->key += pair->certificate; // Java's PEM key store holds both
    return pair;
  });
  if (!directory)
    return report(to, directory.error());
  if (arguments.is_json)
    return print_cert_json(arguments, to, *directory, name);
  to.out << "# CN=" << user << ", valid for " << arguments.days << " days. As client.properties:\n"
         << "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location="
         << certificate_path(*directory, authority_name)
         << "\nssl.keystore.type=PEM\nssl.keystore.location=" << key_path(*directory, name) << '\n';
  return exit_done;
}

int make_node_files(const cert_arguments& arguments, const streams& to) {
  auto name = "node-" + std::to_string(arguments.node);
  auto hosts = arguments.hosts;
  // Listeners may use the certificate too, and their clients check its host names.
  if (auto replaced = security::read_small_file(certificate_path(arguments.directory, name)); replaced && hosts.empty())
    hosts = security::certified_hosts(*replaced);
  auto issued = issue_files(arguments, name, [&](const security::key_pair& authority) {
    return security::make_node_certificate(authority, node_id{arguments.node}, hosts, arguments.valid());
  });
  if (!issued)
    return report(to, issued.error());
  const auto& directory = *issued;
  if (arguments.is_json)
    return print_cert_json(arguments, to, directory, name);
  to.out << "# The certificate of node " << arguments.node << ", valid for " << arguments.days << " days"
         << (hosts.empty() ? ". It names no host, so clients reject it; a listener needs --host:\n" : ":\n")
         << "tls_ca_file = \"" << certificate_path(directory, authority_name) << "\"\n"
         << "tls_certificate_file = \"" << certificate_path(directory, name) << "\"\n"
         << "tls_key_file = \"" << key_path(directory, name) << "\"\n";
  return exit_done;
}

using cert_action = int (*)(const cert_arguments&, const streams&);

void finish_cert_command(CLI::App& app, invocation& chosen, const std::shared_ptr<cert_arguments>& arguments,
                         std::int64_t days, cert_action action) {
  arguments->days = days;
  app.add_option("--days", arguments->days, "Validity period in days")
      ->check(CLI::Range(std::int64_t{1}, days_max))
      ->type_name("[" + std::to_string(days) + "]");
  app.add_flag("--force", arguments->force, "Overwrite existing files");
  add_json_flag(app, arguments->is_json, "Print the paths as one JSON object");
  app.callback([arguments, action, &chosen] {
    chosen = [arguments, action](const streams& to) { return action(*arguments, to); };
  });
}

void add_listener_cert_commands(CLI::App& cert, invocation& chosen) {
  auto arguments = std::make_shared<cert_arguments>();
  auto* server = add_command(cert, "server", "Create a certificate for a Kafka or admin listener.",
                             "  troupe cert server ./certs --host kafka.example.com\n");
  server->add_option("DIR", arguments->directory, "Directory that holds the CA and receives the certificate")
      ->required();
  server->add_option("--host", arguments->hosts, "Host name or IP address that clients connect to; may be repeated")
      ->required()
      ->type_name("HOST")
      ->allow_extra_args(false);
  finish_cert_command(*server, chosen, arguments, 365, make_server_files);

  arguments = std::make_shared<cert_arguments>();
  auto* client = add_command(cert, "client", "Create a client certificate and print a client.properties that uses it.",
                             "  troupe cert client ./certs --user alice > alice.properties\n");
  client->add_option("DIR", arguments->directory, "Directory that holds the CA and receives the certificate")
      ->required();
  client->add_option("--user", arguments->user, "Common name of the certificate")->required()->type_name("NAME");
  finish_cert_command(*client, chosen, arguments, 365, make_client_files);
}

} // namespace

void add_cert_commands(CLI::App& app, invocation& chosen) {
  auto* cert =
      add_command(app, "cert", "Create a certificate authority (CA) and certificates for nodes, listeners and clients.",
                  "  troupe cert authority ./certs\n  troupe cert node ./certs --node 1\n");
  cert->require_subcommand(1);

  auto arguments = std::make_shared<cert_arguments>();
  auto* authority =
      add_command(*cert, "authority",
                  "Create the cluster's certificate authority: ca.pem, which every node needs, and ca.key, which\n"
                  "signs node certificates.",
                  "  troupe cert authority ./certs\n");
  authority->add_option("DIR", arguments->directory, "Output directory; created if missing")->required();
  authority->add_option("--name", arguments->name, "Common name of the CA")->type_name("NAME");
  finish_cert_command(*authority, chosen, arguments, 3'650, make_authority_files);

  arguments = std::make_shared<cert_arguments>();
  auto* node =
      add_command(*cert, "node",
                  "Create a node's certificate and print the options to add to its configuration. The certificate\n"
                  "is valid only for this node id. Without --host, a renewal keeps the host names.",
                  "  troupe cert node ./certs --node 1 --host n1.example.com\n");
  node->add_option("DIR", arguments->directory, "Directory that holds the CA and receives the certificate")->required();
  node->add_option("--node", arguments->node, "The node's id")
      ->required()
      ->check(CLI::Range(0, INT32_MAX))
      ->type_name("ID");
  node->add_option("--host", arguments->hosts, "Host name or IP address that clients connect to; may be repeated")
      ->type_name("HOST")
      ->allow_extra_args(false);
  finish_cert_command(*node, chosen, arguments, 365, make_node_files);
  add_listener_cert_commands(*cert, chosen);
}

} // namespace troupe::command
