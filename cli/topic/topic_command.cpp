// troupe topic: its subcommands, and create and delete.
#include "actors/admin_client/placement_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/topic_changes.hpp"
#include "cli/cluster/cluster_status.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/confirmation.hpp"
#include "cli/common/json.hpp"
#include "cli/topic/topic_actions.hpp"
#include "cli/topic/topic_settings.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

void warn_of_two_replicas(const streams& to, admin_client& client, const std::string& name) {
  auto topic = client.describe_topic(name);
  if (!topic || topic->partitions.empty() || topic->partitions.front().replicas.size() != 2)
    return;
  if (auto configs = client.describe_configs({.name = name}); configs && operations::required_in_sync(*configs, 2) == 2)
    report(to, "warning: with 2 replicas, acks=all writes stop while either is down, because min.insync.replicas (by "
               "default a majority) requires both; use 3 replicas or -o min.insync.replicas=1");
}

int create_topics(const topic_arguments& arguments, const streams& to, admin_client& client) {
  auto settings = parse_changes(arguments.settings, {});
  if (!settings)
    return report_usage(to, settings.error());
  std::vector<admin_client::new_topic> topics;
  for (const auto& name : arguments.names) {
    topics.push_back({name, arguments.partitions, arguments.replication_factor});
    for (const auto& [option, value] : *settings)
      topics.back().configs[option] = *value;
  }
  auto created = client.create_topics(topics, arguments.only_validates);
  auto code = report_changes(arguments, to, created, arguments.only_validates ? "would create topic" : "created topic",
                             wire::error_code::topic_already_exists);
  if (code == exit_done && !arguments.is_json)
    for (const auto& warning : operations::new_topic_warnings(*settings))
      to.err << "warning: " << warning << '\n';
  if (created && !arguments.only_validates)
    if (auto first = std::ranges::find_if(*created, &admin_client::outcome::ok); first != created->end())
      warn_of_two_replicas(to, client, first->name);
  return code;
}

operations::discard_list deletion_warnings(const admin_client& client, const std::vector<std::string>& names) {
  operations::discard_list warnings;
  for (std::size_t i = 0; i < std::min(names.size(), operations::counted_topics_max); ++i)
    std::ranges::move(operations::topic_discards(client, names[i]), std::back_inserter(warnings));
  if (names.size() > operations::counted_topics_max)
    warnings.push_back("The records of "
                       + operations::counted(names.size() - operations::counted_topics_max, "more topic")
                       + " were not counted.");
  return warnings;
}

int delete_topics(const topic_arguments& arguments, const streams& to, admin_client& client) {
  constexpr auto missing = wire::error_code::unknown_topic_or_partition;
  if (refuses_internal(arguments, to))
    return exit_failed;
  if (auto reached = client.live_brokers(); !reached)
    return report(to, reached.error());
  auto discards = [&] { return deletion_warnings(client, arguments.names); };
  const plan_subjects subjects{client, arguments.names};
  if (!arguments.prompt().allows(to, discards, &client))
    return exit_failed;
  if (auto same = subjects.check_unchanged(); !same)
    return report(to, same.error());
  if (!arguments.only_validates)
    return report_changes(arguments, to, client.delete_topics(arguments.names), "deleted topic", missing);
  auto preview = [&](const std::string& name) {
    return arguments.prompt().preview(client, [&] { return operations::topic_discards(client, name); });
  };
  return report_changes(arguments, to, operations::expected_topic_deletions(client, arguments.names),
                        "would delete topic", missing, preview);
}

using topic_subcommand = client_command<topic_arguments>;

void add_partition_count(const topic_subcommand& to, const std::string& description) {
  to->add_option("-p,--partitions", to.arguments->partitions, description)
      ->check(CLI::Range(1, limits::partitions_per_topic_max))
      ->type_name("N");
}

void add_settings(const topic_subcommand& to, const std::string& names, const std::string& description) {
  to->add_option(names, to.arguments->settings, description)->type_name("NAME=VALUE")->allow_extra_args(false);
}

void add_deletion_flags(const topic_subcommand& to) {
  to->add_flag("--dry-run", to.arguments->only_validates, "Show what would be deleted, but delete nothing");
  to->add_flag("--force", to.arguments->is_forced, "Allow internal topics such as __consumer_offsets");
  add_discard_confirmation(*to.app, to.arguments->is_confirmed);
}

void add_internal_flag(const topic_subcommand& to) {
  to->add_flag("--internal", to.arguments->with_internal, "Include internal topics");
}

void add_create(CLI::App& topic, invocation& chosen) {
  auto create = add_listing_command(
      topic, chosen, "create", "Create topics. `troupe config list` lists the topic options.",
      "  troupe topic create orders --partitions 8 --option retention.ms=7d --option max.message.bytes=2MiB\n",
      create_topics);
  create->add_option("NAME", create.arguments->names, "Names of the topics")->required();
  add_partition_count(create, "Number of partitions; defaults to num.partitions");
  create
      ->add_option("-r,--replication-factor", create.arguments->replication_factor,
                   "Replication factor; defaults to default.replication.factor")
      ->check(CLI::Range(1, 32767))
      ->type_name("N");
  add_settings(create, "-o,--option,-c,--config",
               "Set a topic option; durations and sizes accept a unit; may be repeated");
  create->add_flag("--if-not-exists", create.arguments->if_needed, "Succeed if the topic already exists");
  create->add_flag("--dry-run", create.arguments->only_validates, "Validate the request without applying it");
}

void add_describe(CLI::App& topic, invocation& chosen) {
  auto describe =
      add_listing_command(topic, chosen, "describe",
                          "Show the leaders, replicas, offsets and options of the given topics, or of all topics.",
                          "  troupe topic describe orders --options\n", describe_topics);
  describe->add_option("TOPIC", describe.arguments->names, "Names of topics");
  describe->add_flag("--options", describe.arguments->with_options,
                     "Show every option with its value and source, not only the overrides");
  add_internal_flag(describe);
}

void add_alter(CLI::App& topic, invocation& chosen) {
  auto alter = add_listing_command(
      topic, chosen, "alter",
      "Set or reset topic options, or add partitions. Existing records are not moved, so after adding\n"
      "partitions a key may map to a different partition.",
      "  troupe topic alter orders --option retention.ms=36h --reset segment.bytes --partitions 16\n", alter_topics);
  alter->add_option("TOPIC", alter.arguments->names, "Names of the topics")->required();
  add_settings(alter, "-o,--option,-c,--config",
               "Set a topic option; durations and sizes accept a unit; may be repeated");
  alter->add_option("--reset", alter.arguments->resets, "Reset an option to its default; may be repeated")
      ->type_name("NAME")
      ->allow_extra_args(false);
  add_partition_count(alter, "Increase the number of partitions to this total");
  add_alteration_confirmation(*alter.app, alter.arguments->is_confirmed);
  alter->add_flag("--dry-run", alter.arguments->only_validates, "Validate the request without applying it");
}

void add_offsets(CLI::App& topic, invocation& chosen) {
  auto offsets = add_listing_command(
      topic, chosen, "offsets",
      "Show the start and end offsets of each partition and, with --at, the offset at a timestamp or position.",
      "  troupe topic offsets orders --at @2026-01-31T12:00:00Z\n", show_offsets);
  offsets->add_option("TOPIC", offsets.arguments->names, "Names of topics; all if none is given");
  offsets
      ->add_option("--at", offsets.arguments->where,
                   "The first record at or after @MILLISECONDS or @2026-01-31T12:00:00Z, or the last N: --at=-N")
      ->type_name("WHERE");
  add_partition_filter(*offsets.app, offsets.arguments->only_partitions);
  add_internal_flag(offsets);
}

void add_delete_records(CLI::App& topic, invocation& chosen) {
  auto remove = add_listing_command(
      topic, chosen, "delete-records", "Permanently delete all records before the position given by --before.",
      "  troupe topic delete-records orders --before @2026-01-31T12:00:00Z\n", delete_records);
  remove->add_option("TOPIC", remove.arguments->names, "Names of the topics")->required();
  remove
      ->add_option("--before", remove.arguments->where,
                   "The first record to keep: an offset, end for none, @MILLISECONDS or @2026-01-31T12:00:00Z for a "
                   "time, or the last N: --before=-N")
      ->required()
      ->type_name("WHERE");
  add_partition_filter(*remove.app, remove.arguments->only_partitions);
  add_deletion_flags(remove);
}

} // namespace

int report_change(const topic_arguments& arguments, const streams& to, const topic_change& change,
                  std::string_view done) {
  auto is_already = change.code != 0 && change.code == change.already && arguments.if_needed;
  auto is_done = change.code == wire::number(wire::error_code::none);
  if (arguments.is_json) {
    json line{
        {"topic", change.topic}, {"ok", is_done || is_already}, {"changed", is_done && !arguments.only_validates}};
    line.update(change.preview);
    if (!is_done)
      line.update(
          {{"error", wire::name(static_cast<wire::error_code>(change.code))}, {"message", change.said.value_or("")}});
    to.out << to_line(line);
  } else if (is_done || is_already) {
    to.out << done << " '" << change.topic << "'" << (is_done ? "\n" : ": nothing to do\n");
  }
  if (is_done || is_already)
    return exit_done;
  return arguments.is_json ? int{exit_failed}
                           : report(to, "topic '" + change.topic + "': " + kafka_error_text(change.code, change.said));
}

int report_changes(const topic_arguments& arguments, const streams& to, const result<admin_client::outcomes>& all,
                   std::string_view done, wire::error_code already,
                   const std::function<json(const std::string&)>& preview) {
  if (!all)
    return report(to, all.error());
  int code = exit_done;
  for (const auto& one : *all)
    code = std::max(code, report_change(arguments, to,
                                        {one.name, wire::number(one.code), one.message, wire::number(already),
                                         preview && one.ok() ? preview(one.name) : json::object()},
                                        done));
  return code;
}

bool refuses_internal(const topic_arguments& arguments, const streams& to) {
  auto internal = std::ranges::find_if(arguments.names, [](auto& name) { return metadata::is_internal_topic(name); });
  if (arguments.is_forced || internal == arguments.names.end())
    return false;
  report(to, "'" + *internal
                 + "' is an internal topic that holds the state of groups or transactions: deleting it or its records "
                   "needs --force");
  return true;
}

result<std::vector<std::string>> chosen_topics(const topic_arguments& arguments, admin_client& client) {
  if (!arguments.names.empty())
    return arguments.names;
  auto topics = client.list_topics();
  if (!topics)
    return fail(std::move(topics));
  std::vector<std::string> names;
  for (auto& topic : *topics)
    if (!topic.is_internal || arguments.with_internal)
      names.push_back(topic.name);
  return names;
}

void add_topic_commands(CLI::App& app, invocation& chosen) {
  auto* topic = add_command(app, "topic", "Create, list, describe, alter and delete topics.", "  troupe topic list\n");
  topic->require_subcommand(1);
  add_create(*topic, chosen);
  auto list = add_listing_command(*topic, chosen, "list", "List the names of all topics.",
                                  "  troupe topic list --server 127.0.0.1:9092\n", list_topics);
  add_internal_flag(list);
  list->add_flag("-l,--long,--detailed", list.arguments->is_detailed,
                 "Also show partitions, replicas, health and the size of one copy");
  list->add_option("PATTERN", list.arguments->names, "Only the topics that match, such as 'logs-*'");
  list->add_flag("-r,--regex", list.arguments->is_regex,
                 "Each PATTERN is a regular expression that matches whole names");
  add_describe(*topic, chosen);
  add_alter(*topic, chosen);
  add_offsets(*topic, chosen);
  add_delete_records(*topic, chosen);
  auto remove = add_listing_command(*topic, chosen, "delete", "Delete topics with all their records.",
                                    "  troupe topic delete orders\n", delete_topics);
  remove->add_option("TOPIC", remove.arguments->names, "Names of the topics")->required();
  remove->add_flag("--if-exists", remove.arguments->if_needed, "Succeed if the topic does not exist");
  add_deletion_flags(remove);
}

} // namespace troupe::command
