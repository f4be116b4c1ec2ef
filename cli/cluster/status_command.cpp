// troupe status
#include "cli/cluster/cluster_status.hpp"
#include "cli/cluster/server_survey.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"

#include <ostream>

namespace troupe::command {

namespace {

constexpr std::uint16_t admin_port = 9644;
constexpr std::int64_t survey_share = 4; ///< of the timeout, since a host that is off does not refuse

struct status_arguments {
  connection_arguments connection;
  std::string admin;
  bool is_json = false;
};

/// Where to ask for the node's own view: where --admin says, or beside the Kafka listener.
result<std::optional<config::address>> admin_address(const status_arguments& arguments, const session& connected) {
  if (arguments.admin == "none")
    return std::nullopt;
  if (arguments.admin.empty())
    return config::address{config::parse_address(connected.servers().front())->host, admin_port};
  auto address = config::parse_address(arguments.admin);
  if (!address)
    return fail(errc::invalid_argument, "'" + arguments.admin + "' is not a valid address: use HOST:PORT or none");
  return address;
}

int show_status_at(const status_arguments& arguments, const streams& to, session& connected,
                   const std::vector<std::string>& warnings) {
  auto admin = admin_address(arguments, connected);
  auto status = look_at_cluster(connected, *admin);
  if (!status) {
    report(to, status.error());
    if (auto problem = *admin ? ask_quorum_problem(connected, **admin) : ""; !problem.empty())
      report(to, "the node at " + to_string(**admin) + " reports: " + problem);
    return exit_failed;
  }
  status->warnings.insert(status->warnings.end(), warnings.begin(), warnings.end());
  auto problems = operations::problems_of(*status);
  if (arguments.is_json) {
    to.out << status_as_json(*status) << '\n';
    return problems.empty() ? exit_done : exit_failed;
  }
  to.out << status_as_text(*status);
  for (auto& problem : problems)
    report(to, problem);
  return problems.empty() ? exit_done : exit_failed;
}

int show_status(const status_arguments& arguments, const streams& to, session& connected) {
  if (auto admin = admin_address(arguments, connected); !admin)
    return report_usage(to, admin.error());
  connection_arguments connection{connected.servers(), arguments.connection.timeout_ms / survey_share, 0,
                                  connected.properties_file()};
  const auto opinions = survey_servers(connection);
  const auto* best = best_informed(opinions);
  const auto warnings = best ? disagreements(opinions, *best) : std::vector<std::string>{};
  if (!best || best == &opinions.front())
    return show_status_at(arguments, to, connected, warnings);
  connection.servers = {best->server};
  connection.timeout_ms = arguments.connection.timeout_ms;
  auto other = session::open(connection);
  return other ? show_status_at(arguments, to, **other, warnings) : report(to, other.error());
}

} // namespace

void add_status_command(CLI::App& app, invocation& chosen) {
  auto status =
      add_client_command(app, chosen, "status",
                         "Show a cluster's nodes, topics, partitions and disks, and any problems. Fails if there is a\n"
                         "problem or no broker responds.",
                         "  troupe status --server 127.0.0.1:9092 || echo 'not healthy'\n", show_status);
  status
      ->add_option("--admin", status.arguments->admin,
                   "Address of the admin listener, or none; defaults to port 9644 on the broker's host")
      ->type_name("HOST:PORT");
  add_json_flag(*status.app, status.arguments->is_json, "Print one JSON object");
}

} // namespace troupe::command
