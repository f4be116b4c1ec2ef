// troupe plan, apply and topology draw
#include "actors/operations/discards.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/cluster/drain.hpp"
#include "cli/commands.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/topology/cluster_naming.hpp"
#include "cli/topology/file_arguments.hpp"
#include "cli/topology/reconcile.hpp"
#include "cli/topology/states.hpp"
#include "runtime/base/text.hpp"
#include "runtime/topology/drawing.hpp"

#include <ostream>
#include <span>

namespace troupe::command {

namespace {

using draw_function = std::string (*)(const topology::desired_state&);

struct topology_arguments {
  std::string file;
  config::topology_request request;
  connection_arguments connection;
  std::string registry;
  bool is_json = false;
  bool checks = false;
  bool is_dry_run = false;
  bool prunes = false;
  bool revokes = false;
  std::string renamed_from;
  bool is_confirmed = false;
  bool shows_progress = false;
  bool writes_cluster_id = false;
  std::int64_t give_up_ms = 3'600'000;
  draw_function draw = topology::draw_text;
};

std::string action_word(const topology::change& what) {
  constexpr std::array words{"create", "update", "delete", "reassign", "start", "restart"};
  return words.at(static_cast<std::size_t>(what.action));
}

std::string change_title(const topology::change& what) {
  return printable(action_word(what) + ' ' + what.kind + (what.name.empty() ? "" : " ") + what.name);
}

class plan_run {
public:
  plan_run(const topology_arguments& arguments, const config::topology& file, const streams& to, session& connected)
      : arguments_(arguments), file_(file), to_(to), admin_(connected.admin()) {
    options_.registry = {arguments.registry, connected.properties_file(), connected.credentials()};
    options_.prune = arguments.prunes;
    options_.revokes = arguments.revokes;
    options_.renamed_from = arguments.renamed_from;
    options_.explains_discards = true;
    options_.await_moves = [this](const placement& moves) {
      progress shown{to_.err, arguments_.shows_progress};
      return wait_for_copies(admin_, moves, arguments_.give_up_ms, shown);
    };
    options_.await_drain = [this](std::int32_t broker) {
      progress shown{to_.err, arguments_.shows_progress};
      return wait_until_drained(admin_, broker, arguments_.give_up_ms, shown);
    };
  }

  int plan() {
    if (auto named = check_named_cluster(); !named)
      return report(to_, named.error());
    if (auto code = make_steps(); code != exit_done)
      return code;
    warn_of_second_cluster();
    if (arguments_.is_json)
      cluster_id_ = cluster_id_of(admin_);
    else if (!steps_.empty())
      to_.err << "Plan for " << cluster_label(admin_) << ":\n";
    show_steps();
    auto restarts = [](const auto& one) { return one.change.action == topology::change_action::restart; };
    if (!arguments_.is_json && std::ranges::any_of(steps_, restarts))
      to_.err << "A value that a node gets from --set or a TROUPE_* variable also differs after a restart: put it in "
                 "the file.\n";
    if (!arguments_.is_json)
      to_.out << (steps_.empty() ? "No changes: the cluster matches the file.\n"
                                 : "Changes: " + std::to_string(steps_.size()) + '\n');
    return arguments_.checks && !steps_.empty() ? exit_failed : exit_done;
  }

  int apply() {
    if (names_its_cluster(file_))
      return change_cluster();
    if (arguments_.writes_cluster_id)
      return change_cluster_and_name_it();
    const auto code = change_cluster();
    if (code == exit_done)
      offer_to_name_cluster();
    return code;
  }

private:
  static constexpr int rounds_max = 10;

  int change_cluster() {
    if (auto code = plan(); code != exit_done)
      return code;
    if (steps_.empty())
      return arguments_.is_dry_run ? exit_done : record_owners();
    auto skipped = std::erase_if(steps_, [&](auto& one) { return one.change.is_manual() || needs_prune(one.change); });
    if (const auto refused = std::ranges::find_if(steps_, [](auto& one) { return one.change.is_refused; });
        refused != steps_.end())
      return report(to_, "nothing was changed: actor '" + printable(refused->change.name)
                             + "' would stop, because it lacks an ACL or a topic that its new defaults need");
    if (arguments_.is_dry_run)
      return check_steps();
    if (std::ranges::any_of(steps_, [](auto& one) { return one.change.discards_data; }))
      if (auto confirmed = confirm(); !confirmed)
        return report(to_, confirmed.error());
    if (auto code = record_owners(); code != exit_done)
      return code;
    // The controller may put new partitions on a broker that is being drained, so placement is planned again.
    options_.scope = topology::plan_scope::placement;
    for (auto round = 0; !steps_.empty(); ++round) {
      if (round == rounds_max)
        return report(to_, "replicas keep changing: check that no other reassignment is running, then apply again");
      if (auto code = run_steps(); code != exit_done)
        return code;
      if (make_steps() != exit_done)
        return exit_failed;
      show_steps();
    }
    if (!arguments_.is_json)
      to_.out << (skipped == 0 ? "The cluster matches the file.\n"
                               : "Changes that are manual or need --prune: " + std::to_string(skipped) + '\n');
    return exit_done;
  }

  /// A caller that may not delete a resource may still create it. It then has no owner, as if it were made by hand.
  int record_owners() const {
    const auto recorded = record_owners_();
    if (recorded)
      return exit_done;
    const auto text = "cannot record what the file declares: " + operations::sentence_of(recorded.error());
    if (recorded.error() != errc::permission_denied)
      return report(to_, text + "; apply again to continue");
    report(to_, "warning: " + text);
    return exit_done;
  }

  /// The file is checked first, so that a refusal changes nothing. It is read again at the end, because it may be
  /// edited while a prompt or a reassignment waits.
  int change_cluster_and_name_it() {
    const auto cluster = admin_.describe_cluster();
    if (!cluster)
      return report(to_, cluster.error());
    auto new_text = [&] { return text_with_cluster_id(arguments_.file, file_, arguments_.request, cluster->id); };
    if (const auto text = new_text(); !text)
      return report(to_, text.error().detail);
    if (auto code = change_cluster(); code != exit_done)
      return code;
    const auto addition = "existing_cluster_id = \"" + cluster->id + "\" to " + arguments_.file;
    if (arguments_.is_dry_run) {
      report(to_, "would add " + addition);
      return exit_done;
    }
    if (auto written = new_text().and_then(std::bind_front(overwrite_topology_file, arguments_.file)); !written)
      return report(to_, written.error().detail);
    report(to_, "added " + addition + "; copy the file to every node");
    return exit_done;
  }

  /// Only for the files of `troupe init`, which have a prefix: another file may serve several clusters.
  void offer_to_name_cluster() const {
    auto has_prefix = [](const config::node_options& node) { return !node.cluster_id_prefix.empty(); };
    if (!arguments_.is_json && arguments_.request.overlays.empty() && std::ranges::any_of(file_.nodes, has_prefix))
      report(to_, "note: the file lacks existing_cluster_id, so controllers with empty disks could form a second "
                  "cluster; --write-cluster-id adds it");
  }

  bool needs_prune(const topology::change& what) const {
    return what.action == topology::change_action::remove && !what.is_revocation && !arguments_.prunes;
  }

  result<void> check_named_cluster() const {
    for (const auto& node : file_.nodes) {
      if (node.existing_cluster_id.empty())
        continue;
      auto found = admin_.describe_cluster();
      if (!found)
        return fail(std::move(found));
      if (found->id != node.existing_cluster_id)
        return fail(errc::invalid_request, "the file's existing_cluster_id is " + node.existing_cluster_id
                                               + ", but this is " + cluster_label(admin_)
                                               + ": choose the right cluster with --server, or correct the file");
    }
    return {};
  }

  /// Controllers that all start with empty disks form a cluster unless they reach a node of the existing one.
  void warn_of_second_cluster() const {
    auto may_found = [&](const config::node_options& node) {
      return node.is_controller() && node.existing_cluster_id.empty()
             && std::ranges::any_of(steps_, [&](const auto& one) {
                  return one.change.action == topology::change_action::start && one.change.name == node.name;
                });
    };
    const auto count = std::ranges::count_if(file_.nodes, may_found);
    if (count > 0 && count == std::ranges::count_if(file_.nodes, &config::node_options::is_controller))
      report(to_, "warning: the new controllers could form a second cluster; before you start them, add "
                  "existing_cluster_id = \""
                      + cluster_id_of(admin_) + "\" at the top of the file");
  }

  int make_steps() {
    auto planned = reconcile(admin_, file_, options_);
    if (!planned)
      return report(to_, planned.error());
    for (auto& warning : planned->warnings)
      report(to_, (warning.is_note ? "note: " : "warning: ") + warning.message());
    report(to_, planned->problems);
    steps_ = std::move(planned->steps);
    record_owners_ = std::move(planned->record_owners);
    return planned->problems.empty() ? exit_done : exit_usage;
  }

  /// A denial is only a warning after a change of ACLs, which may grant the permission.
  int check_steps() const {
    auto changes_acls = false;
    for (const auto& [what, run, check] : steps_) {
      if (auto allowed = check ? check() : operations::check_may_alter_cluster(admin_); !allowed) {
        const auto text = "cannot " + change_title(what) + ": " + operations::sentence_of(allowed.error());
        const auto is_denied = allowed.error() == errc::permission_denied;
        if (is_denied && changes_acls)
          report(to_, "warning: with the current ACLs, you " + text);
        else if (!is_denied || !operations::permission_warnings::filter(allowed))
          return report(to_, text);
      }
      changes_acls |= what.kind == "acl";
    }
    return exit_done;
  }

  /// For a topic that was created since the plan, as by a node that starts with the same file.
  bool differs_now(const topology::change& created) const {
    const auto planned = reconcile(admin_, file_, {.registry = options_.registry});
    return !planned || !planned->problems.empty() || std::ranges::any_of(planned->steps, [&](const step& one) {
      return one.change.kind == created.kind && one.change.name == created.name && one.change.action != created.action;
    });
  }

  /// `next` is the index of the first step that is not done.
  void warn_of_remaining_acls(std::size_t next) const {
    for (const auto& one : std::span{steps_}.subspan(next))
      if (one.change.kind == "acl" && one.change.action == topology::change_action::remove)
        report(to_, "warning: the ACL `" + printable(one.change.name) + "` is not deleted yet, and still applies");
  }

  int run_steps() const {
    std::size_t count = 0;
    for (auto& one : steps_) {
      if (auto done = one.run(); !done && (done.error() != errc::topic_already_exists || differs_now(one.change))) {
        warn_of_remaining_acls(count);
        return report(to_, "cannot " + change_title(one.change) + ": " + operations::sentence_of(done.error())
                               + "; apply again to continue");
      }
      ++count;
      if (arguments_.is_json)
        show_json(one.change, "done");
      else
        to_.out << '[' << count << '/' << steps_.size() << "] " << change_title(one.change) << ": done" << std::endl;
    }
    return exit_done;
  }

  void show_json(const topology::change& what, const std::string& status) const {
    to_.out << to_line(json{{"action", action_word(what)},
                            {"kind", what.kind},
                            {"name", what.name},
                            {"status", status},
                            {"details", what.details},
                            {"discards_data", what.discards_data},
                            {"bytes_to_move", what.bytes_to_move},
                            {"cluster_id", cluster_id_}})
            << std::flush;
  }

  std::string status_of(const topology::change& what) const {
    if (what.is_refused)
      return "refused";
    if (what.is_manual())
      return "manual";
    return needs_prune(what) ? "needs_prune" : "planned";
  }

  void show_steps() const {
    for (auto& [what, run, check] : steps_) {
      if (arguments_.is_json) {
        show_json(what, status_of(what));
        continue;
      }
      to_.out << change_title(what) << (what.discards_data ? "  [DISCARDS DATA]" : "")
              << (what.is_refused ? "  [REFUSED]" : "")
              << (what.is_manual()    ? "  [manual]"
                  : needs_prune(what) ? "  [needs --prune]"
                                      : "")
              << '\n';
      for (auto& detail : what.details)
        to_.out << "    " << printable(detail) << '\n';
      if (what.bytes_to_move > 0)
        to_.out << "    bytes to move: " << operations::bytes_for_people(static_cast<double>(what.bytes_to_move))
                << '\n';
    }
    to_.out.flush();
  }

  /// The steps are fixed, but a topic that they delete may get more records.
  plan_lines deleted_records() const {
    plan_lines lines;
    std::size_t topics = 0;
    for (const auto& one : steps_)
      if (one.change.kind == "topic" && one.change.action == topology::change_action::remove
          && ++topics <= operations::counted_topics_max)
        std::ranges::move(operations::topic_discards(admin_, one.change.name), std::back_inserter(lines));
    return lines;
  }

  std::vector<std::string> discarding_steps_of(std::string_view kind) const {
    std::vector<std::string> names;
    for (const auto& one : steps_)
      if (one.change.kind == kind && one.change.discards_data)
        names.push_back(one.change.name);
    return names;
  }

  result<void> confirm() const {
    if (arguments_.is_confirmed)
      return {};
    const plan_subjects subjects{admin_, discarding_steps_of("topic"), discarding_steps_of("actor")};
    if (!confirm_plan(
            to_, &admin_, deleted_records(), [this] { return deleted_records(); },
            "The marked changes discard data. Type yes to apply them: "))
      return fail(errc::invalid_request,
                  "nothing was changed: the plan discards data; confirm it on a terminal or with --yes");
    return subjects.check_unchanged().and_then([this] { return check_removals_are_due(); });
  }

  /// While the prompt was open, another file may have declared a resource, or an actor may have begun to use it.
  result<void> check_removals_are_due() const {
    return reconcile(admin_, file_, options_).and_then([this](const reconciliation& now) -> result<void> {
      for (const auto& shown : steps_) {
        const auto is_same = [&](const step& one) { return change_title(one.change) == change_title(shown.change); };
        if (shown.change.action == topology::change_action::remove && std::ranges::none_of(now.steps, is_same))
          return fail(errc::invalid_request, "nothing was changed: the plan would no longer "
                                                 + change_title(shown.change) + "; apply the file again");
      }
      return {};
    });
  }

  const topology_arguments& arguments_;
  const config::topology& file_;
  const streams& to_;
  admin_client& admin_;
  reconcile_options options_;
  std::vector<step> steps_;
  std::function<result<void>()> record_owners_;
  std::string cluster_id_;
};

/// --server, else the file's nodes, else TROUPE_SERVER or the default.
template <int (plan_run::*Action)()>
int run_against_cluster(const topology_arguments& arguments, const config::topology& file, const streams& to) {
  if (arguments.prunes && !file.declares_nodes && !file.declares_resources) {
    report(to, arguments.file
                   + " declares nothing, so --prune would delete all that it has declared; to confirm that, write "
                     "topic = [] in it");
    return exit_usage;
  }
  auto connection = arguments.connection;
  auto declared = connection_to(file.nodes, arguments.file);
  if (connection.servers.empty() && file.declares_nodes) {
    if (declared.servers.empty())
      return report(to, "no node in " + arguments.file + " has a Kafka address: name a broker with --server");
    connection.servers = declared.servers;
  } else if (auto servers = config::environment_variable("TROUPE_SERVER");
             connection.servers.empty() && servers && !servers->empty()) {
    connection.servers = CLI::detail::split(*servers, ',');
  }
  if (connection.command_config.empty())
    connection.command_config = declared.command_config;
  return with_session(to, connection, [&](session& connected) {
    return (plan_run{arguments, file, to, connected}.*Action)();
  });
}

json topology_flow_json(const topology::desired_state& desired) {
  auto actors = json_array(desired.actors, [](const auto& actor) {
    auto uses = json_array(topology::topics_of(actor.second), [](const auto& use) {
      return json{{"role", use.first}, {"topic", use.second}};
    });
    return json{{"name", actor.first}, {"type", actor.second.type}, {"topics", uses}};
  });
  return {{"nodes", json_array(desired.nodes, [](const auto& node) { return node.second.name; })},
          {"topics", json_array(desired.topics, [](const auto& topic) { return topic.first; })},
          {"actors", actors}};
}

int draw_topology(const topology_arguments& arguments, const config::topology& file, const streams& to) {
  auto desired = desired_state_of(file);
  to.out << (arguments.is_json ? to_line(topology_flow_json(desired)) : arguments.draw(desired));
  return exit_done;
}

topology_arguments& add_file_action(CLI::App& app, invocation& chosen,
                                    int (*action)(const topology_arguments&, const config::topology&, const streams&)) {
  auto arguments = std::make_shared<topology_arguments>();
  arguments->request.for_running_cluster = true;
  app.add_option("FILE,--config", arguments->file, "TOML topology file")
      ->required()
      ->check([](const std::string& path) { return path.empty() ? "the path is empty" : ""; });
  add_overlay_option(app, arguments->request);
  app.callback([arguments, action, &chosen] {
    chosen = [arguments, action](const streams& to) -> int {
      auto file = load_cluster_file(arguments->file, arguments->request);
      if (!file) {
        report(to, file.error());
        return exit_usage;
      }
      report_warnings(to, *file);
      return action(*arguments, *file, to);
    };
  });
  return *arguments;
}

void add_plan_options(CLI::App& app, topology_arguments& arguments) {
  arguments.connection.add_to(app);
  // A variable left over in the shell must not direct a file at another cluster than its own.
  app.get_option("--server")
      ->envname("")
      ->type_name("HOST:PORT")
      ->description(
          "Brokers to connect to, comma-separated; by default the file's nodes or, without any, TROUPE_SERVER");
  add_registry_option(app, arguments.registry);
  app.add_flag("--prune", arguments.prunes,
               "Delete the topics, actors and other resources that the file no longer declares");
  app.add_flag("--revoke", arguments.revokes, "Like --prune, but only for users, ACLs and quotas");
  app.add_option("--renamed-from", arguments.renamed_from,
                 "Take over what the file has declared under this former path or topology_name")
      ->type_name("NAME");
  add_json_flag(app, arguments.is_json, "Print one JSON object per change");
}

} // namespace

void add_topology_commands(CLI::App& app, invocation& chosen) {
  auto* plan =
      add_command(app, "plan", "Show how the running cluster differs from a topology file, without changing anything.",
                  "  troupe plan cluster.toml --overlay production.toml --check\n");
  auto& planning = add_file_action(*plan, chosen, run_against_cluster<&plan_run::plan>);
  add_plan_options(*plan, planning);
  plan->add_flag("--check", planning.checks, "Exit with 1 if there is any difference");

  auto* apply = add_command(app, "apply",
                            "Change the running cluster to match a topology file.\n"
                            "If it is interrupted, run it again. Nodes that must be started or restarted are listed.",
                            "  troupe apply cluster.toml\n  troupe apply cluster.toml --prune --yes\n");
  auto& applying = add_file_action(*apply, chosen, run_against_cluster<&plan_run::apply>);
  add_plan_options(*apply, applying);
  add_dry_run_flag(*apply, applying.is_dry_run);
  apply->add_flag("-y,--yes", applying.is_confirmed, "Make changes that discard data without asking");
  apply
      ->add_flag("--write-cluster-id", applying.writes_cluster_id,
                 "Add the cluster's id to FILE as existing_cluster_id, so that its nodes never form another cluster")
      ->excludes("--overlay");
  add_duration(*apply, "--give-up", applying.give_up_ms, "Fail if no reassigned partition finishes within this time");
  add_progress_flag(*apply, applying.shows_progress);

  auto* family = add_command(app, "topology", "Inspect a topology file.", "  troupe topology draw cluster.toml\n");
  family->require_subcommand(1);
  auto* draw = add_command(*family, "draw", "Draw the flow of records between the topics and actors of a file.",
                           "  troupe topology draw cluster.toml --format dot | dot -Tsvg > cluster.svg\n");
  static const std::map<std::string, draw_function> formats{
      {"text", topology::draw_text}, {"dot", topology::draw_graphviz}, {"graphviz", topology::draw_graphviz}};
  auto& drawing = add_file_action(*draw, chosen, draw_topology);
  add_json_flag(*draw, drawing.is_json, "Print the nodes, topics and actors as one JSON object");
  add_choice(*draw, "--format", drawing.draw, formats, "text (the default), or dot for Graphviz")
      ->type_name("FORMAT")
      ->excludes("--json");
}

} // namespace troupe::command
