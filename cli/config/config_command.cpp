// troupe config list|check
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/config/actor_permissions.hpp"
#include "cli/config/backup_notes.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/config/host_check.hpp"
#include "cli/config/option_listing.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/kafka/kafka_names.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct config_arguments {
  std::string word;
  std::string file;
  config::topology_request request;
  bool is_strict = false;
  bool as_markdown = false;
  bool is_json = false;
};

int list_all_options(const config_arguments& arguments, const streams& to) {
  auto groups = list_options(arguments.word);
  for (auto respell : {config::with_underscores, config::with_dots})
    if (groups.empty())
      groups = list_options(respell(arguments.word));
  if (groups.empty())
    return report(to, "no option's name contains '" + arguments.word + "'");
  to.out << (arguments.is_json       ? options_as_json(groups)
             : arguments.as_markdown ? options_as_markdown(groups)
                                     : options_as_text(groups));
  return exit_done;
}

std::string to_json(const config::mistake& wrong) {
  return dump({{"ok", false},
               {"file", wrong.where.source},
               {"line", wrong.where.line},
               {"column", wrong.where.column},
               {"mistake", wrong.what},
               {"hint", wrong.hint}});
}

int check_file(const config_arguments& arguments, const streams& to) {
  auto request = with_environment(arguments.request);
  auto options = load_cluster_file(arguments.file, request);
  if (options) {
    auto local = check_on_this_host(*options);
    config::append(options->warnings, std::move(local.warnings));
    config::append(options->warnings, notes_on_missing_backups(*options));
    config::append(options->warnings, note_actor_acls(*options));
    if (!local.errors.empty())
      options = std::unexpected(std::move(local.errors));
  }
  if (options) {
    report_warnings(to, *options);
    auto passes = !arguments.is_strict || std::ranges::all_of(options->warnings, &config::mistake::is_note);
    json line{{"ok", passes}, {"file", arguments.file}};
    for (auto& warning : options->warnings)
      line["warnings"].push_back(warning.message());
    for (auto& key : options->ignored)
      line["ignored"].push_back(key.what);
    if (arguments.is_json)
      to.out << to_line(line);
    else
      to.out << arguments.file << (passes ? " is good.\n" : " has warnings.\n");
    return passes ? exit_done : exit_failed;
  }
  for (auto& wrong : options.error())
    if (arguments.is_json)
      to.out << to_json(wrong) << '\n';
    else
      report(to, wrong.message());
  return exit_failed;
}

} // namespace

void add_config_commands(CLI::App& app, invocation& chosen) {
  auto* config =
      add_command(app, "config", "List options, show their effective values and validate configuration files.",
                  "  troupe config list retention\n");
  config->require_subcommand(1);
  add_config_show_command(*config, chosen);

  auto arguments = std::make_shared<config_arguments>();
  auto* list = add_command(*config, "list",
                           "List all node, listener, cluster, topic and dynamic broker options, one per line, with\n"
                           "default, unit, range and description.",
                           "  troupe config list timestamp\n");
  list->add_option("WORD", arguments->word, "List only options whose name contains this text");
  auto* json = list->add_flag("--json", arguments->is_json, "Print one JSON object per line");
  list->add_flag("--markdown", arguments->as_markdown, "Print as Markdown (docs/options.md)")->excludes(json);
  list->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return list_all_options(*arguments, to); }; });

  arguments = std::make_shared<config_arguments>();
  auto* check =
      add_command(*config, "check",
                  "Validate a node or cluster configuration without starting anything. Reports every error with\n"
                  "its line and column, and fails if there is one. Warns of settings that cannot work.",
                  "  troupe config check /etc/troupe/troupe.toml\n");
  check->add_option("FILE,--config", arguments->file, "A TOML configuration file, or Kafka's server.properties")
      ->required();
  check->add_flag("--strict", arguments->is_strict, "Fail on warnings too");
  add_overlay_option(*check, arguments->request);
  add_json_flag(*check, arguments->is_json, "Print one JSON object per problem");
  check->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return check_file(*arguments, to); }; });
}

} // namespace troupe::command
