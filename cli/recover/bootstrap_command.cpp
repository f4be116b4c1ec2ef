// troupe bootstrap: confirms that a cluster is new, so that a majority of its controllers may form it.
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/recover/node_directory.hpp"
#include "runtime/recovery/markers.hpp"
#include "runtime/storage/data_directory.hpp"

#include <ostream>

namespace troupe::command {

namespace {

result<void> check_may_bootstrap(const config::node_options& node) {
  if (std::ranges::count(node.voters, node.node_id, &config::peer_endpoint::node_id) == 0 || node.voters.size() < 3)
    return fail(errc::invalid_argument,
                "node " + node.name + " is not one of three or more controllers of a cluster file: choose one that is");
  if (!node.existing_cluster_id.empty())
    return fail(errc::already_exists, "the file sets existing_cluster_id: remove it to create a new cluster");
  auto meta = storage::read_meta(storage::posix_file_system(), node.data_directory);
  if (!meta && meta.error() != errc::not_found)
    return fail(std::move(meta));
  if (meta && !meta->cluster_id.empty())
    return fail(errc::already_exists, node.data_directory + " already belongs to cluster " + meta->cluster_id
                                          + "; if its quorum is lost, see `troupe recover --help`");
  return check_directory_owner(node.data_directory);
}

int run_bootstrap(const directory_arguments& arguments, const streams& to) {
  auto file = load_selected_node(to, arguments.file, arguments.request);
  const auto* node = file ? file->find(file->selected) : nullptr;
  if (!node || report_foreign_data(to, *node))
    return exit_usage;
  if (auto may = check_may_bootstrap(*node); !may)
    return report(to, may.error());
  const auto search = search_quorum(*file, arguments.file);
  if (search.active)
    return report(to, "the cluster already runs, with node " + std::to_string(search.active->controller)
                          + " as its active controller: just start this node");
  if (!search.rules_out_quorum(arguments, to))
    return exit_failed;
  if (!arguments.is_json)
    to.out << "If this cluster has run before and an absent node still has its data, this creates a second cluster.\n";
  if (!arguments.confirm(to, "Is the cluster new?") && !arguments.is_dry_run)
    return exit_failed;
  auto& fs = storage::posix_file_system();
  auto written = arguments.is_dry_run ? result<void>{} : fs.make_directories(node->data_directory).and_then([&] {
    return recovery::write_marker(fs, node->data_directory, recovery::marker::new_cluster);
  });
  if (!written)
    return report(to, "cannot write to " + node->data_directory + ": " + written.error().message());
  auto needed = node->voters.size() / 2 + 1;
  if (arguments.is_json)
    to.out << to_line({{"node", node->node_id}, {"confirmed", !arguments.is_dry_run}, {"controllers_needed", needed}});
  else if (arguments.is_dry_run)
    to.out << "This would let the cluster form with " << needed << " controllers.\n";
  else
    to.out << "Confirmed. The cluster forms as soon as " << needed << " of its " << node->voters.size()
           << " controllers run, including " << node->name << ". The others join when they start.\n";
  return exit_done;
}

} // namespace

void add_bootstrap_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<directory_arguments>();
  auto* bootstrap =
      add_command(app, "bootstrap",
                  "Let a new cluster start with a majority of its controllers instead of all of them.\n"
                  "Run it once, on the machine of one controller, before or after that node starts.\n"
                  "Never run it from a startup script: after a loss of disks it could create a second cluster.",
                  "  troupe bootstrap /etc/troupe/troupe.toml --name n1\n");
  arguments->add_to(*bootstrap);
  bootstrap->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return run_bootstrap(*arguments, to); }; });
}

} // namespace troupe::command
