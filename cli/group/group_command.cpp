// troupe group: its subcommands, and list and delete.
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/group/group_actions.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

void add_reset(CLI::App& group, invocation& chosen) {
  auto reset = add_listing_command(
      group, chosen, "reset-offsets",
      "Reset the committed offsets of consumer groups, for the given topics or all topics with committed\n"
      "offsets. The groups must have no active members.",
      "  troupe group reset-offsets billing --topic orders --to @2026-01-31T12:00:00Z --dry-run\n", reset_offsets);
  reset->add_option("GROUP", reset.arguments->groups, "Names of groups")->required();
  reset
      ->add_option("--to", reset.arguments->where,
                   "beginning, end, an offset, @MILLISECONDS or @2026-01-31T12:00:00Z for a time, or the last N of "
                   "each partition: --to=-N")
      ->required()
      ->type_name("WHERE");
  reset->add_option("-t,--topic", reset.arguments->topics, "Only this topic; may be repeated")
      ->type_name("TOPIC")
      ->allow_extra_args(false);
  add_partition_filter(*reset.app, reset.arguments->only_partitions);
  reset->add_flag("--dry-run", reset.arguments->only_shows, "Show the new offsets without committing them");
}

} // namespace

int show_groups(const group_arguments& arguments, const streams& to, admin_client& client) {
  auto groups = client.list_groups();
  if (!groups)
    return report(to, groups.error());
  if (arguments.is_detailed)
    return summarize_groups(*groups, to, client);
  for (auto& group : *groups)
    if (arguments.is_json)
      to.out << to_line({{"group", group.name}, {"state", group.state}, {"protocol_type", group.protocol_type}});
    else
      to.out << printable(group.name) << '\n';
  return exit_done;
}

int delete_groups(const group_arguments& arguments, const streams& to, admin_client& client) {
  int code = exit_done;
  for (auto& group : arguments.groups) {
    auto deleted = arguments.only_shows ? check_without_members(client, group) : client.delete_group(group);
    if (!deleted)
      code = exit_failed;
    if (arguments.is_json) {
      json line{{"group", group}, {"ok", deleted.has_value()}};
      if (!deleted)
        line["message"] = sentence_of(deleted.error());
      to.out << to_line(line);
    } else if (deleted) {
      to.out << (arguments.only_shows ? "would delete group '" : "deleted group '") << printable(group) << "'\n";
    } else {
      report(to, deleted.error());
    }
  }
  return code;
}

void add_group_commands(CLI::App& app, invocation& chosen) {
  auto* group = add_command(app, "group", "List, describe and delete consumer groups, and reset their offsets.",
                            "  troupe group describe billing\n");
  group->require_subcommand(1);
  auto list = add_listing_command(*group, chosen, "list", "List the consumer groups of all nodes.",
                                  "  troupe group list --json\n", show_groups);
  list->add_flag("-l,--detailed", list.arguments->is_detailed, "Also show state, members and total lag")
      ->excludes("--json");
  auto describe = add_listing_command(
      *group, chosen, "describe",
      "Show the members, committed offsets and lag of the given groups, or of all groups. LAG is the\n"
      "partition's end offset minus the committed offset.",
      "  troupe group describe billing\n", describe_groups);
  describe->add_option("GROUP", describe.arguments->groups, "Names of groups");
  add_reset(*group, chosen);
  auto remove =
      add_listing_command(*group, chosen, "delete", "Delete empty consumer groups and their committed offsets.",
                          "  troupe group delete billing\n", delete_groups);
  remove->add_option("GROUP", remove.arguments->groups, "Names of the groups")->required();
  remove->add_flag("--dry-run", remove.arguments->only_shows, "Check the groups, but delete nothing");
}

} // namespace troupe::command
