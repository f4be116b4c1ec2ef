#include "cli/recover/node_directory.hpp"

#include "cli/cluster/server_survey.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/diagnosis/host_diagnosis.hpp"
#include "cli/topology/file_arguments.hpp"
#include "runtime/base/strings.hpp"

#include <filesystem>

#include <sys/stat.h>

namespace troupe::command {

namespace {

bool accepts_connections(const std::string& server) {
  auto address = net::parse_address(server);
  return address && connection_problem(*address).empty();
}

} // namespace

void directory_arguments::add_to(CLI::App& app) {
  add_node_options(app, file, request);
  app.add_flag("-y,--yes", is_confirmed, "Do not ask for confirmation");
  app.add_flag("--assume-no-quorum", assumes_no_quorum,
               "Go on although running nodes cannot be asked for their quorum");
  add_dry_run_flag(app, is_dry_run);
  add_json_flag(app, is_json, "Print one JSON object");
}

bool directory_arguments::confirm(const streams& to, const std::string& prompt) const {
  to.out.flush();
  if (!is_dry_run && (is_confirmed || ask_for_yes(to, prompt + " Type yes to continue: ")))
    return true;
  report(to, is_dry_run ? "nothing was changed" : "nothing was changed: confirm with --yes");
  return false;
}

result<void> check_directory_owner(const std::string& directory) {
  struct stat found {};
  auto is_there = ::stat(directory.c_str(), &found) == 0;
  if (!is_there && ::stat(std::filesystem::path{directory}.parent_path().c_str(), &found) != 0)
    return {};
  if (found.st_uid == ::geteuid() || found.st_uid == 0)
    return {};
  return fail(errc::permission_denied,
              directory + " belongs to user id " + std::to_string(found.st_uid)
                  + ": run this command as the node's user, for example with `sudo -u troupe`");
}

bool quorum_search::rules_out_quorum(const directory_arguments& arguments, const streams& to) const {
  if (!unreachable.empty() && !arguments.is_json)
    to.out << "Not reachable from here, and taken to be down: " << strings::join(unreachable, ", ") << '\n';
  for (const auto& cause : unknown)
    report(to, cause);
  if (unknown.empty() || arguments.assumes_no_quorum)
    return true;
  report(to, "nothing was changed, because the cluster may still have a quorum: stop those nodes, or let this command "
             "ask a broker with the login in client_properties_file; --assume-no-quorum skips this check");
  return false;
}

quorum_search search_quorum(const config::topology& file, const std::string& path) {
  auto connection = connection_to(file.nodes, path);
  connection.timeout_ms = std::max<std::int64_t>(2'000, file.nodes.front().broker_session_timeout_ms);
  const auto opinions = survey_servers(connection);
  quorum_search search;
  auto newest = std::ranges::max_element(opinions, {}, &server_opinion::controller_epoch);
  if (newest != opinions.end() && newest->controller >= 0) {
    search.active = {newest->controller, *newest->cluster_id};
    connection.servers = {newest->server};
    if (auto topics =
            session::open(connection).and_then([](const auto& opened) { return opened->admin().list_topics(); }))
      search.active->topics = std::move(*topics);
    return search;
  }
  for (const auto& one : opinions) {
    search.has_response |= one.cluster_id.has_value();
    if (!one.cluster_id && !accepts_connections(one.server))
      search.unreachable.push_back(one.server);
    else if (!one.cluster_id || !one.quorum_refusal.empty())
      search.unknown.push_back(
          "the node at " + one.server + " is running, but cannot be asked: "
          + (one.cluster_id ? one.quorum_refusal : operations::sentence_of(one.cluster_id.error())));
  }
  return search;
}

void add_running_controllers(const config::topology& file, quorum_search& search) {
  if (search.has_response)
    return;
  const auto& voters = file.nodes.front().voters;
  std::vector<std::string> running;
  for (const auto& voter : voters) {
    auto declared = std::ranges::find(file.nodes, voter.node_id, &config::node_options::node_id);
    if ((declared == file.nodes.end() || !declared->is_broker())
        && connection_problem({voter.host, voter.port}).empty())
      running.push_back(std::to_string(voter.node_id));
  }
  if (2 * running.size() > voters.size())
    search.unknown.push_back("a majority of the controllers is running (" + strings::join(running, ", ")
                             + "), but no broker responds");
}

} // namespace troupe::command
