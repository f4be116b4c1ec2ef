// troupe recover: rebuilds the metadata quorum from a stopped node, or lets a fenced node rejoin.
#include "actors/operations/number_text.hpp"
#include "cli/commands.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/recover/node_directory.hpp"
#include "cli/recover/recovery_choice.hpp"
#include "cli/recover/recovery_report.hpp"
#include "cli/tier/upkeep_commands.hpp"
#include "config/node/data_directories.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/storage/journal/journal_volume.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct recover_arguments : directory_arguments {
  bool rejoins = false;
  bool drops_bad_entry = false;
  operations::kept_history keep = operations::kept_history::undecided;
};

/// Shows the risks, asks, carries the plan out and prints the next steps.
template <class Plan>
int carry_out(const recover_arguments& arguments, const streams& to, const Plan& plan, const replica_changes& changes,
              const auto& apply, const std::string& store_step = {}) {
  if (!plan.is_done && !(arguments.is_json && arguments.is_confirmed))
    (arguments.is_json ? to.err : to.out) << risks_text(plan) << changes_text(changes) << '\n';
  auto is_wanted = plan.is_done || arguments.confirm(to, "This cannot be undone.");
  if (is_wanted && !arguments.is_dry_run)
    if (auto applied = apply(storage::posix_file_system(), plan); !applied)
      return report(to, "cannot change " + plan.directory + ": " + applied.error().message()
                            + "; correct that and run this command again");
  auto steps = next_steps(plan);
  if (!store_step.empty())
    steps.insert(steps.size() > 1 ? steps.end() - 1 : steps.end(), store_step);
  if (arguments.is_json) {
    auto line = plan_as_json(plan);
    line.update({{"done", is_wanted}, {"changed", is_wanted && !plan.is_done}, {"next_steps", steps}});
    line.update(changes_as_json(changes));
    to.out << to_line(line);
  } else if (is_wanted) {
    to.out << (plan.is_done ? "This has been done already." : "Done.") << " Next steps:\n";
    for (std::size_t i = 0; i < steps.size(); ++i)
      to.out << "  " << i + 1 << ". " << steps[i] << '\n';
  }
  return is_wanted || arguments.is_dry_run ? exit_done : exit_failed;
}

int report_unplanned(const streams& to, const error& why) {
  return why == errc::corrupt || why == errc::io_error || why == errc::permission_denied ? report(to, why.message())
                                                                                         : report(to, why);
}

std::string why_not_recover(const active_quorum& active, const std::string& cluster_id) {
  if (!active.cluster_id.empty() && active.cluster_id != cluster_id)
    return "other nodes of the file have formed the cluster " + active.cluster_id + ", but this node belongs to "
           + cluster_id + ": to recover that one, stop them and empty their data directories";
  return "the cluster has a quorum, with node " + std::to_string(active.controller)
         + " as its active controller: start this node instead; to replace that quorum, stop every node first";
}

bool is_listed_replica(const std::vector<admin_client::topic_info>& topics, const topic_partition& name, node_id node) {
  auto topic = std::ranges::find(topics, name.topic, &admin_client::topic_info::id);
  auto index = static_cast<std::size_t>(name.partition.value());
  return topic != topics.end() && index < topic->partitions.size()
         && std::ranges::count(topic->partitions[index].replicas, node.value()) > 0;
}

/// `recovered` is null and `running` has no topics if they are not known. A replica stays only if both assign it here.
replica_changes find_replica_changes(const config::node_options& node, const metadata::metadata_image& own,
                                     const metadata::image_ptr& recovered, const active_quorum& running = {}) {
  const node_id self{node.node_id};
  replica_changes changes{config::data_directories_of(node)};
  if (!recovered && !running.topics)
    return changes;
  auto stays = [&](const topic_partition& name) {
    return (!recovered || recovery::is_assigned(*recovered, name, self))
           && (!running.topics || is_listed_replica(*running.topics, name, self));
  };
  changes.deleted = recovery::held_replicas(storage::posix_file_system(), changes.directories, own, self);
  std::erase_if(*changes.deleted, [&](const auto& one) { return stays(one.first); });
  for (auto& one : recovery::partitions_at_risk(own, self))
    if (!one.has_replica && stays({own.find_topic(one.topic)->id, one.partition}))
      changes.moved_away.push_back(std::move(one));
  return changes;
}

int run_recover(const recover_arguments& arguments, const streams& to) {
  auto file = load_selected_node(to, arguments.file, arguments.request);
  const auto* node = file ? file->find(file->selected) : nullptr;
  if (!node || report_foreign_data(to, *node))
    return exit_usage;
  if (auto owned = check_directory_owner(node->data_directory); !owned)
    return report(to, owned.error());
  if (arguments.keep != operations::kept_history::undecided && node->object_store.empty())
    return report_usage(to, error{errc::invalid_argument, "--keep needs an object_store in the node's configuration"});
  auto& fs = storage::posix_file_system();
  for (const auto& directory : config::data_directories_of(*node))
    if (auto found = storage::find_journal(fs, {directory + "/journal"}, node->journal_directory);
        found ? !found->mismatch.empty() : found.error() == errc::invalid_argument)
      report(to, "warning: " + directory
                     + " lacks its newest records: " + (found ? found->mismatch : found.error().detail));
  if (arguments.rejoins) {
    auto plan = recovery::plan_rejoin(fs, node->data_directory, node_id{node->node_id});
    if (!plan)
      return report_unplanned(to, plan.error());
    auto running = plan->is_done ? quorum_search{} : search_quorum(*file, arguments.file);
    for (const auto& cause : running.unknown)
      report(to, "warning: the list of replicas may be incomplete: " + cause);
    auto changes = find_replica_changes(*node, *plan->own, plan->recovered, running.active.value_or(active_quorum{}));
    // Room for a copy of one segment, above the level at which the node deletes what it has set aside.
    const auto needed_bytes = static_cast<std::uint64_t>(node->log_segment_bytes + 2 * node->journal_file_bytes);
    for (const auto& directory : changes.directories)
      if (!arguments.is_json && fs.free_bytes(directory).value_or(needed_bytes) < needed_bytes)
        report(to, "warning: " + directory + " has less than "
                       + operations::bytes_for_people(static_cast<double>(needed_bytes))
                       + " free, so records that the node sets aside may be lost; free space before you start it");
    return carry_out(arguments, to, *plan, changes, recovery::rejoin);
  }
  auto* make_plan = arguments.drops_bad_entry ? recovery::plan_recovery_from_bad_entry : recovery::plan_recovery;
  auto plan = make_plan(fs, node->data_directory, node_id{node->node_id}, system_clock{}.wall());
  if (!plan)
    return report_unplanned(to, plan.error());
  auto is_alone = node->peer_listener.empty() && plan->members.voters.size() == 1;
  if (!plan->is_done && !is_alone) {
    auto search = search_quorum(*file, arguments.file);
    if (search.active)
      return report(to, why_not_recover(*search.active, plan->lineage.cluster_id));
    add_running_controllers(*file, search);
    if (!search.rules_out_quorum(arguments, to))
      return exit_failed;
  }
  if (!arguments.is_json && !node->object_store.empty() && !plan->dropped
      && arguments.keep == operations::kept_history::undecided)
    report(to, "warning: without --keep, tiered topics take the object store's newer records when the node starts; to "
               "go back to these disks, add --keep disks");
  auto apply = [&](storage::file_system& files, const recovery::recovery_plan& confirmed) {
    return recovery::recover(files, confirmed).and_then([&] { return store_recovery_choice(*node, arguments.keep); });
  };
  const auto* store_step =
      "If `troupe status` says that the cluster is detached from its object store, run `troupe tier attach`.";
  return carry_out(arguments, to, *plan, find_replica_changes(*node, *plan->image, plan->image), apply,
                   node->object_store.empty() || plan->dropped ? "" : store_step);
}

} // namespace

void add_recover_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<recover_arguments>();
  auto* recover =
      add_command(app, "recover",
                  "Rebuild the controller quorum from one stopped node, after a majority of the controllers is lost\n"
                  "for good, or after the data directories were put back from a copy, also of a single node.\n"
                  "Shows what may be lost, and changes nothing until you confirm. Run it on one node only:\n"
                  "all other nodes that have kept their data are then fenced, until you run it there with --rejoin.",
                  "  troupe recover /etc/troupe/troupe.toml --name n1\n"
                  "  troupe recover /etc/troupe/troupe.toml --name n4 --rejoin\n");
  arguments->add_to(*recover);
  recover->add_flag("--rejoin", arguments->rejoins, "Let a fenced node join the recovered cluster with its records");
  recover
      ->add_flag("--drop-bad-entry", arguments->drops_bad_entry,
                 "Drop the metadata entry that no controller can apply, and those after it; keeps a copy")
      ->excludes("--rejoin");
  add_keep_option(*recover, arguments->keep)->excludes("--rejoin");
  recover->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return run_recover(*arguments, to); }; });
}

} // namespace troupe::command
