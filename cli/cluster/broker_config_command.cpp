// troupe cluster config describe|alter: the configs of running brokers.
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "cli/topic/topic_settings.hpp"
#include "config/kafka/kafka_names.hpp"

namespace troupe::command {

namespace {

struct broker_config_arguments {
  connection_arguments connection;
  std::optional<std::int32_t> broker;
  std::vector<std::string> settings;
  std::vector<std::string> resets;
  bool is_dry_run = false;
  bool is_json = false;
  bool is_confirmed = false;

  admin_client::resource target() const {
    return {admin_client::resource_type::broker, broker ? std::to_string(*broker) : ""};
  }
};

int describe_broker_configs(const broker_config_arguments& arguments, const streams& to, admin_client& client) {
  constexpr const char* sources[] = {"unknown", "topic", "broker", "cluster", "file", "default"};
  auto configs = client.describe_configs(arguments.target());
  if (!configs)
    return report(to, configs.error());
  text_table table;
  table.row({"NAME", "VALUE", "SOURCE", "DYNAMIC"});
  std::string lines;
  for (const auto& entry : *configs) {
    auto* source = sources[static_cast<std::size_t>(entry.source)];
    auto value = entry.value.value_or("");
    table.row({entry.name, value + unit_remark(entry.name, value), source, entry.is_read_only ? "no" : "yes"});
    auto line = config_as_json(entry);
    line["source"] = source;
    lines += to_line(line);
  }
  to.out << (arguments.is_json ? lines : table.str());
  return exit_done;
}

int alter_broker_configs(const broker_config_arguments& arguments, const streams& to, admin_client& client) {
  auto changes = parse_changes(arguments.settings, arguments.resets);
  if (!changes)
    return report_usage(to, changes.error());
  if (changes->empty())
    return report_usage(to, {errc::invalid_argument, "nothing to alter: give --config or --reset"});
  for (auto& [name, value] : *changes) {
    name = config::with_dots(name);
    if (value)
      value = plain_option_value(name, *value);
  }
  if (auto reached = client.live_brokers(); !reached)
    return report(to, reached.error());
  const discard_prompt prompt{arguments.is_confirmed, arguments.is_dry_run, arguments.is_json};
  if (!prompt.allows_alteration(to, operations::valid_config_discards(client, arguments.target(), *changes), client))
    return exit_failed;
  auto altered = client.alter_configs(arguments.target(), *changes, arguments.is_dry_run)
                     .and_then(&admin_client::outcome::to_result);
  if (!altered)
    return report(to, altered.error());
  json line{{"ok", true}, {"changed", !arguments.is_dry_run}};
  line.update(
      prompt.preview(client, [&] { return operations::config_discards(client, arguments.target(), *changes); }));
  if (arguments.is_json)
    to.out << to_line(line);
  else
    to.out << (arguments.is_dry_run ? "would alter " : "altered ")
           << (arguments.broker ? "broker " + arguments.target().name : "the defaults of all brokers") << '\n';
  return exit_done;
}

} // namespace

void add_broker_config_commands(CLI::App& cluster, invocation& chosen) {
  auto* family = add_command(cluster, "config", "Show and change the configs of running brokers.",
                             "  troupe cluster config describe --broker 1\n");
  family->require_subcommand(1);
  auto describe =
      add_listing_command(*family, chosen, "describe", "Show the cluster-wide overrides, or all configs of one broker.",
                          "  troupe cluster config describe --broker 1\n", describe_broker_configs);
  auto alter =
      add_listing_command(*family, chosen, "alter", "Set or reset dynamic configs of all brokers, or of one.",
                          "  troupe cluster config alter --config log.retention.ms=36h\n", alter_broker_configs);
  for (const auto& added : {describe, alter})
    added->add_option("--broker", added.arguments->broker, "The id of one broker")
        ->check(non_negative())
        ->type_name("N");
  alter->add_option("-c,--config,-o,--option", alter.arguments->settings, "Set a config; may be repeated")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  alter->add_option("--reset", alter.arguments->resets, "Remove an override; may be repeated")
      ->type_name("NAME")
      ->allow_extra_args(false);
  alter->add_flag("--dry-run", alter.arguments->is_dry_run, "Validate the request without applying it");
  add_alteration_confirmation(*alter.app, alter.arguments->is_confirmed);
}

} // namespace troupe::command
