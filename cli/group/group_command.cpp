// troupe group: its subcommands, and list and delete.
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json_line.hpp"
#include "cli/group/group_actions.hpp"
#include "cli/group/group_client.hpp"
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
  reset->add_option("-p,--partition", reset.arguments->only_partitions, "Only this partition; may be repeated")
      ->check(CLI::NonNegativeNumber)
      ->type_name("N")
      ->allow_extra_args(false);
  reset->add_flag("--dry-run", reset.arguments->only_shows, "Show the new offsets without committing them");
}

} // namespace

int show_groups(const group_arguments& arguments, const streams& to, kafka_client& client) {
  auto groups = list_groups(client);
  if (!groups)
    return report(to, groups.error());
  for (auto& group : *groups)
    if (arguments.is_json)
      to.out << json_line{}
                    .text("group", group.group_id)
                    .text("state", group.group_state)
                    .text("protocol_type", group.protocol_type)
                    .str()
             << '\n';
    else
      to.out << printable(group.group_id) << '\n';
  return exit_done;
}

int delete_groups(const group_arguments& arguments, const streams& to, kafka_client& client) {
  int code = exit_done;
  for (auto& group : arguments.groups) {
    auto deleted = delete_group(client, group);
    if (!deleted)
      code = exit_failed;
    if (arguments.is_json) {
      json_line line;
      line.text("group", group).boolean("ok", deleted.has_value());
      if (!deleted)
        line.text("message", sentence_of(deleted.error()));
      to.out << line.str() << '\n';
    } else if (deleted) {
      to.out << "deleted group '" << printable(group) << "'\n";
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
  add_listing_command(*group, chosen, "list", "List the consumer groups of all nodes.", "  troupe group list --json\n",
                      show_groups);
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
}

} // namespace troupe::command
