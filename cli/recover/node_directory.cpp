#include "cli/recover/node_directory.hpp"

#include "cli/cluster/server_survey.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/topology/file_arguments.hpp"

#include <filesystem>

#include <sys/stat.h>

namespace troupe::command {

void directory_arguments::add_to(CLI::App& app) {
  add_node_options(app, file, request);
  app.add_flag("-y,--yes", is_confirmed, "Do not ask for confirmation");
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

std::optional<active_quorum> find_active_quorum(const config::topology& file, const std::string& path) {
  auto connection = connection_to(file.nodes, path);
  connection.timeout_ms = std::max<std::int64_t>(2'000, file.nodes.front().broker_session_timeout_ms);
  const auto opinions = survey_servers(connection);
  auto newest = std::ranges::max_element(opinions, {}, &server_opinion::controller_epoch);
  if (newest == opinions.end() || newest->controller < 0)
    return std::nullopt;
  active_quorum active{newest->controller, *newest->cluster_id};
  connection.servers = {newest->server};
  if (auto topics =
          session::open(connection).and_then([](const auto& opened) { return opened->admin().list_topics(); }))
    active.topics = std::move(*topics);
  return active;
}

} // namespace troupe::command
