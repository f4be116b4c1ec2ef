#include "cli/topology/actor_history_command.hpp"

#include "actors/operations/actor/actor_versions.hpp"
#include "actors/operations/actor/grant_transfer.hpp"
#include "actors/operations/moment.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "config/cluster/actor_text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/topology/line_diff.hpp"

namespace troupe::command {

namespace {

using version_history = std::vector<operations::actor_version>;

struct actor_history_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::string name;
  std::vector<std::string> compared;
  std::optional<std::string> shown;
};

json version_json(const std::string& name, const operations::actor_version& version) {
  return {{"name", name},
          {"version", version.number},
          {"time_ms", version.time ? json(version.time->value()) : json()},
          {"principal", version.time ? json(version.principal) : json()},
          {"current", version.is_current},
          {"configs", version.configs}};
}

/// What a version has changed, in a few words.
std::string version_summary(const version_history& versions, std::size_t position) {
  const auto& one = versions[position];
  if (one.number == 0)
    return "defined before the upgrade";
  if (position == 0 || versions[position - 1].number != one.number - 1)
    return one.number == 1 ? "created" : "unknown: the previous version is not recorded";
  const auto keys = operations::changed_keys(versions[position - 1].configs, one.configs);
  return keys.empty() ? "a hidden value" : strings::join(keys, ", ");
}

int list_versions(const actor_history_arguments& arguments, const streams& to, const version_history& versions) {
  text_table table;
  table.row({"VERSION", "TIME", "PRINCIPAL", "CHANGES"});
  for (std::size_t position = 0; position < versions.size(); ++position) {
    const auto& one = versions[position];
    if (arguments.is_json)
      to.out << to_line(version_json(arguments.name, one));
    table.row({std::to_string(one.number), one.time ? operations::utc_text(*one.time) : "-",
               one.time ? one.principal : "-", version_summary(versions, position)});
  }
  if (!arguments.is_json)
    to.out << table.str();
  if (!versions.back().is_current)
    to.err << "note: actor '" << printable(arguments.name) << "' was deleted or renamed\n";
  return exit_done;
}

int show_version(const actor_history_arguments& arguments, const streams& to, admin_client& admin,
                 const version_history& versions) {
  const auto position = operations::select_version(versions, *arguments.shown);
  if (!position)
    return report(to, position.error());
  const auto& version = versions[*position];
  if (arguments.is_json) {
    to.out << to_line(version_json(arguments.name, version));
    return exit_done;
  }
  // It is no part of a definition, but a file without it would take the actor's ACLs away.
  const auto grants_acls = operations::has_grants(admin, arguments.name);
  if (!grants_acls)
    to.err << "warning: add grant_acls if the actor's file has it, which is unknown: " << grants_acls.error().detail
           << '\n';
  to.out << config::actor_toml(arguments.name, version.configs, grants_acls.value_or(false));
  for (const auto& [key, value] : version.configs)
    if (metadata::is_masked(key, value))
      to.err << "warning: the history keeps no secrets: replace \"(hidden)\" in " << printable(key)
             << ", unless the actor's current value is to stay\n";
  return exit_done;
}

std::optional<std::string> version_value(const operations::actor_version& version, const std::string& key) {
  const auto found = version.configs.find(key);
  return found != version.configs.end() ? std::optional{found->second} : std::nullopt;
}

void print_version_change(const streams& to, const std::string& key, const std::optional<std::string>& before,
                          const std::optional<std::string>& after) {
  const auto has_lines = (before.value_or("") + after.value_or("")).find('\n') != std::string::npos;
  if (!has_lines) {
    to.out << printable(key + ": " + before.value_or("(not set)") + " -> " + after.value_or("(not set)")) << '\n';
    return;
  }
  to.out << printable(key) << ":\n";
  for (const auto& line : topology::line_diff(before.value_or(""), after.value_or("")))
    to.out << "  " << printable(line) << '\n';
}

int compare_versions(const actor_history_arguments& arguments, const streams& to, const version_history& versions) {
  const auto first = operations::select_version(versions, arguments.compared.front());
  const auto second = arguments.compared.size() > 1 ? operations::select_version(versions, arguments.compared.back())
                                                    : versions.size() - 1;
  if (!first || !second)
    return report(to, first ? second.error() : first.error());
  const auto& before = versions[*first];
  const auto& after = versions[*second];
  const auto keys = operations::changed_keys(before.configs, after.configs);
  auto as_json = [](const std::optional<std::string>& value) { return value ? json(*value) : json(); };
  for (const auto& key : keys)
    if (arguments.is_json)
      to.out << to_line(json{{"name", arguments.name},
                             {"key", key},
                             {"before", as_json(version_value(before, key))},
                             {"after", as_json(version_value(after, key))}});
    else
      print_version_change(to, key, version_value(before, key), version_value(after, key));
  if (keys.empty() && !arguments.is_json)
    to.out << "versions " << before.number << " and " << after.number << " are the same, apart from any secrets\n";
  return exit_done;
}

int show_actor_history(const actor_history_arguments& arguments, const streams& to, admin_client& admin) {
  const auto versions = operations::read_actor_versions(admin, arguments.name);
  if (!versions)
    return report(to, versions.error());
  if (arguments.shown)
    return show_version(arguments, to, admin, *versions);
  if (!arguments.compared.empty())
    return compare_versions(arguments, to, *versions);
  return list_versions(arguments, to, *versions);
}

} // namespace

void add_actor_history_command(CLI::App& actor, invocation& chosen) {
  auto added =
      add_listing_command(actor, chosen, "history",
                          "List the versions of an actor's definition, compare two, or print one for `troupe apply`.\n"
                          "A VERSION is a number, or a time such as @2026-01-31T12:00:00Z or @-15m.",
                          "  troupe actor history counter\n  troupe actor history counter --diff 1,2\n"
                          "  troupe actor history counter --show 1 > counter.toml\n",
                          show_actor_history);
  added->add_option("ACTOR", added.arguments->name, "The name of the actor")->required();
  auto* diff = added
                   ->add_option("--diff", added.arguments->compared,
                                "Show what has changed between two versions, as in 1,2, or from one to the latest")
                   ->expected(1, 2)
                   ->delimiter(',')
                   ->type_name("VERSION");
  added->add_option("--show", added.arguments->shown, "Print this version as an [[actor]] of a topology file")
      ->type_name("VERSION")
      ->excludes(diff);
}

} // namespace troupe::command
