// troupe group: its subcommands, and list and delete.
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor/repeats.hpp"
#include "actors/operations/group_offsets.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/operations/queue_readers.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/replay_arguments.hpp"
#include "cli/group/group_actions.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

void add_reset(CLI::App& group, invocation& chosen) {
  auto reset = add_listing_command(
      group, chosen, "reset-offsets",
      "Reset the committed offsets of consumer groups or the start offsets of share groups, for the given\n"
      "topics or all topics with offsets. The groups must have no active members.",
      "  troupe group reset-offsets billing --topic orders --to @2026-01-31T12:00:00Z --dry-run\n", reset_offsets);
  reset->add_option("GROUP", reset.arguments->groups, "Names of groups")->required();
  reset
      ->add_option("--to", reset.arguments->where,
                   "beginning, end, an offset, @MILLISECONDS or @2026-01-31T12:00:00Z for a time, or the last N of "
                   "each partition: --to=-N")
      ->type_name("WHERE");
  reset->add_option("--shift-by", reset.arguments->shift, "Move each offset by this many records; negative to go back")
      ->type_name("N");
  reset->add_option("--to-group", reset.arguments->model_group, "Copy the offsets of this group")->type_name("GROUP");
  reset
      ->add_option("--to-file,--from-file", reset.arguments->file,
                   "Restore what `group offsets` has printed; - is standard input")
      ->type_name("FILE");
  add_discard_confirmation(*reset.app, reset.arguments->is_confirmed);
  reset->add_option("-t,--topic", reset.arguments->topics, "Only this topic; may be repeated")
      ->type_name("TOPIC")
      ->allow_extra_args(false);
  add_partition_filter(*reset.app, reset.arguments->only_partitions);
  reset->add_flag("--dry-run", reset.arguments->only_shows, "Show the new offsets without committing them");
  reset->add_flag("--queue", reset.arguments->is_queue, "Create a missing group as a share group");
}

struct queue_replay_plan {
  admin_client::partition_offsets until; ///< as in replay_report
  std::set<std::string> other_groups;    ///< that would get the selected jobs
  std::vector<std::string> overwrite_warnings;

  operations::discard_list warnings() const {
    operations::discard_list all;
    for (const auto& other : other_groups)
      all.push_back("group '" + other + "' reads the same topic, so its Kafka clients get the jobs a second time");
    all.append_range(overwrite_warnings);
    return all;
  }
};

result<queue_replay_plan> plan_queue_replay(const replay_arguments& arguments, admin_client& client) {
  auto preview = arguments.options;
  preview.only_checks = true;
  return operations::replay_queue_letters(client, arguments.name, preview).and_then([&](const auto& letters) {
    return operations::other_readers(client, arguments.name, letters.written_topics).transform([&](const auto& others) {
      return queue_replay_plan{letters.until, others,
                               operations::job_overwrite_warnings(client, letters.written_topics)};
    });
  });
}

int replay_group_letters(const replay_arguments& given, const streams& to, admin_client& client) {
  auto arguments = given;
  const auto& group = arguments.name;
  auto plan = plan_queue_replay(arguments, client);
  if (!plan)
    return report(to, plan.error());
  if (!plan->warnings().empty()) // later letters may be of other topics, whose readers were not named
    arguments.options.until = plan->until;
  auto is_first = true;
  auto recheck = [&] {
    if (!std::exchange(is_first, false))
      plan = plan_queue_replay(arguments, client).value_or(*plan);
    return plan->warnings();
  };
  const discard_prompt prompt{arguments.is_confirmed, arguments.options.only_checks, arguments.is_json};
  if (!prompt.allows_risk(to, "repeats jobs for other readers", plan->warnings(), client, recheck))
    return exit_failed;
  auto done = run_replay(arguments, to, client, operations::replay_queue_letters);
  if (done && arguments.options.only_checks)
    done = operations::check_may_replay(client, group, group + "-replay", *done).transform([&] { return *done; });
  if (!done)
    return report(to, done.error());
  for (const auto& [topic, count] : done->records)
    if (arguments.is_json)
      to.out << to_line({{"group", group}, {"topic", topic}, {"records", count}, {"other_groups", plan->other_groups}});
    else
      to.out << (arguments.options.only_checks ? "would send " : "sent ") << operations::counted(count, "dead letter")
             << " back to " << topic << '\n';
  if (done->orphans > 0)
    return report(to,
                  "cannot send " + operations::counted(done->orphans, "dead letter")
                      + " back: the group no longer reads the partition, or the letter only names a deleted record");
  if (done->refused > 0)
    return exit_failed;
  if (done->records.empty())
    report(to, "group '" + group + "' has no new dead letters to send back");
  return exit_done;
}

void add_group_changes(CLI::App& group, invocation& chosen) {
  auto forget = add_listing_command(group, chosen, "delete-offsets", "Delete a group's offsets for some topics.",
                                    "  troupe group delete-offsets billing --topic orders\n", delete_offsets);
  auto config =
      add_listing_command(group, chosen, "config", "Show or change the configs of a group, which need not exist yet.",
                          "  troupe group config workers --config share.delivery.backoff.ms=5s\n", configure_group);
  auto offsets = add_listing_command(group, chosen, "offsets",
                                     "Print a group's offsets as TOPIC,PARTITION,OFFSET, for reset-offsets --to-file.",
                                     "  troupe group offsets billing > billing.csv\n", show_group_offsets);
  auto replay = add_listing_command(group, chosen, "replay",
                                    "Send a share group's dead letters back to their topics, each of them once.",
                                    "  troupe group replay workers --dry-run\n", replay_group_letters);
  replay->add_option("GROUP", replay.arguments->name, "The name of the group")->required();
  replay.arguments->add_to(*replay.app);
  replay->add_flag("-y,--yes", replay.arguments->is_confirmed,
                   "Do not ask, although other groups would get the jobs too");
  for (const auto& added : {forget, config, offsets})
    added
        ->add_option_function<std::string>(
            "GROUP", [into = added.arguments](const std::string& name) { into->groups = {name}; },
            "The name of the group")
        ->required();
  auto repeated = [](const auto& to, const char* flags, auto& values, const std::string& text, const char* type) {
    return to->add_option(flags, values, text + "; may be repeated")->type_name(type)->allow_extra_args(false);
  };
  repeated(forget, "-t,--topic", forget.arguments->topics, "A topic", "TOPIC")->required();
  forget->add_flag("--dry-run", forget.arguments->only_shows, "Check without deleting");
  add_discard_confirmation(*forget.app, forget.arguments->is_confirmed);
  config->add_flag("--dry-run", config.arguments->only_shows, "Validate the configs without setting them");
  repeated(config, "-c,--config,-o,--option", config.arguments->settings, "Set a config", "NAME=VALUE");
  repeated(config, "--reset", config.arguments->resets, "Remove an override", "NAME");
}

result<void> delete_committed(admin_client& client, const std::string& group, const group_arguments& arguments) {
  if (auto separable = operations::check_offsets_are_separable(client, group, arguments.topics); !separable)
    return separable;
  return client.committed_offsets(group).and_then([&](const admin_client::topic_offsets& committed) -> result<void> {
    admin_client::partitions_by_topic partitions;
    for (const auto& topic : arguments.topics) {
      if (!committed.contains(topic))
        return fail(errc::not_found, "group '" + group + "' has no offsets for topic '" + topic + "'");
      for (const auto& [partition, next] : committed.at(topic))
        partitions[topic].push_back(partition);
    }
    return arguments.only_shows ? result<void>{} : client.delete_offsets(group, partitions);
  });
}

} // namespace

int show_groups(const group_arguments& arguments, const streams& to, admin_client& client) {
  auto groups = client.list_groups();
  if (!groups)
    return report(to, groups.error());
  if (arguments.is_detailed)
    return summarize_groups(*groups, to, client, arguments.is_json);
  for (auto& group : *groups)
    if (arguments.is_json)
      to.out << to_line({{"group", group.name},
                         {"state", group.state},
                         {"protocol_type", group.protocol_type},
                         {"type", group.type}});
    else
      to.out << printable(group.name) << '\n';
  return exit_done;
}

int delete_groups(const group_arguments& arguments, const streams& to, admin_client& client) {
  int code = exit_done;
  for (auto& group : arguments.groups) {
    auto discards = [&] { return operations::offset_discards(client, group); };
    if (!arguments.prompt().allows(to, discards, &client))
      return exit_failed;
    auto deleted = operations::delete_group(client, group, arguments.only_shows);
    if (!deleted)
      code = exit_failed;
    if (arguments.is_json) {
      json line{{"group", group}, {"ok", deleted.has_value()}};
      line.update(arguments.prompt().preview(client, discards));
      if (!deleted)
        line["message"] = operations::sentence_of(deleted.error());
      to.out << to_line(line);
    } else if (deleted) {
      to.out << (arguments.only_shows ? "would delete group '" : "deleted group '") << printable(group) << "'\n";
    } else {
      report(to, deleted.error());
    }
  }
  return code;
}

int delete_offsets(const group_arguments& arguments, const streams& to, admin_client& client) {
  const auto& group = arguments.groups.front();
  auto discards = [&] { return operations::offset_discards(client, group, arguments.topics); };
  if (!arguments.prompt().allows(to, discards, &client))
    return exit_failed;
  auto deleted = client.describe_group(group).and_then([&](const admin_client::group_info& found) {
    if (!found.is_share())
      return delete_committed(client, group, arguments);
    return arguments.only_shows ? admin_requests::check_without_members(client, group).transform([](const auto&) {})
                                : client.delete_share_offsets(group, arguments.topics);
  });
  if (deleted && arguments.only_shows)
    deleted = operations::check_may_change_offsets(client, security::acl_operation::remove, group, arguments.topics);
  if (!deleted)
    return report(to, deleted.error());
  for (const auto& topic : arguments.topics) {
    json line{{"group", group}, {"topic", topic}, {"ok", true}};
    line.update(arguments.prompt().preview(client, discards));
    to.out << (arguments.is_json ? to_line(line)
                                 : (arguments.only_shows ? "would delete" : "deleted")
                                       + std::string{" the offsets for topic '"} + topic + "'\n");
  }
  return exit_done;
}

void add_group_commands(CLI::App& app, invocation& chosen) {
  auto* group = add_command(app, "group", "Manage consumer groups and share groups, their offsets and configs.",
                            "  troupe group describe billing\n");
  group->require_subcommand(1);
  auto list = add_listing_command(*group, chosen, "list", "List the groups of every type.",
                                  "  troupe group list --json\n", show_groups);
  list->add_flag("-l,--long,--detailed", list.arguments->is_detailed, "Also show state, members, total lag and type");
  auto describe = add_listing_command(
      *group, chosen, "describe",
      "Show the members, committed offsets and lag of the given groups, or of all groups. LAG is the\n"
      "partition's end offset minus the committed offset, or in a share group its unfinished records.",
      "  troupe group describe billing\n", describe_groups);
  describe->add_option("GROUP", describe.arguments->groups, "Names of groups");
  add_reset(*group, chosen);
  add_group_changes(*group, chosen);
  auto remove = add_listing_command(*group, chosen, "delete", "Delete empty groups and their offsets.",
                                    "  troupe group delete billing\n", delete_groups);
  remove->add_option("GROUP", remove.arguments->groups, "Names of the groups")->required();
  remove->add_flag("--dry-run", remove.arguments->only_shows, "Check the groups, but delete nothing");
  add_discard_confirmation(*remove.app, remove.arguments->is_confirmed);
}

} // namespace troupe::command
