// troupe link: its subcommands.
#include "cli/commands.hpp"
#include "cli/link/link_actions.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/option_check.hpp"

namespace troupe::command {

namespace {

class link_commands {
public:
  link_commands(CLI::App& family, invocation& chosen) : family_(family), chosen_(chosen) {}

  /// A subcommand that takes a link's name.
  client_command<link_arguments> add(const std::string& name, client_action<link_arguments> action,
                                     const std::string& description, const std::string& example) {
    auto added = add_client_command(family_, chosen_, name, description, example, action);
    added->add_option("NAME", added.arguments->name, "The name of the link")->required();
    add_json_flag(*added.app, added.arguments->is_json, "Print one JSON object");
    return added;
  }

  client_command<link_arguments> add_by_topic(const std::string& name, client_action<link_arguments> action,
                                              const std::string& description, const std::string& example) {
    auto added = add(name, action, description, example);
    add_link_topics_option(*added.app, *added.arguments);
    return added;
  }

private:
  CLI::App& family_;
  invocation& chosen_;
};

void add_link_waiting(const client_command<link_arguments>& to) {
  add_duration(*to.app, "--give-up", to.arguments->give_up_ms, "Fail after waiting this long");
  add_progress_flag(*to.app, to.arguments->shows_progress);
}

void add_link_confirmation(const client_command<link_arguments>& to) {
  to->add_flag("--dry-run", to.arguments->only_shows, "Show what would be lost, but change nothing");
  to->add_flag("-y,--yes", to.arguments->is_confirmed, "Do not ask for confirmation");
}

void add_link_setup(link_commands& commands) {
  auto create = commands.add("create", create_link,
                             "Start to mirror topics, with their offsets, from Apache Kafka or another Troupe cluster.",
                             "  troupe link create old --source kafka1:9092 --source-config client.properties "
                             "--topics 'orders.*'\n");
  auto alter = commands.add("alter", reconfigure_link,
                            "Change the given settings of a link. A list replaces the old one, and '' empties it.",
                            "  troupe link alter old --rate-limit 50MB --exclude-topics 'tmp-.*'\n");
  for (const auto& added : {create, alter}) {
    add_link_settings_options(*added.app, *added.arguments);
    added->add_flag("--dry-run", added.arguments->only_shows, "Check the settings and the login, but change nothing");
  }
  create->get_option("--source")->required();
  add_alteration_confirmation(*alter.app, alter.arguments->is_confirmed);
}

void add_link_status(link_commands& commands) {
  auto status = commands.add_by_topic(
      "status", show_link_status,
      "Show a link's lag, rate and time left by topic and group, and its problems. Fails if something\n"
      "needs an operator or the source is unreachable.",
      "  troupe link status old\n  troupe link status old --wait --group billing\n");
  auto* arguments = status.arguments.get();
  status->get_option("--wait")
      ->description("Wait until the mirrors and offsets have caught up or, with --group, until those groups can move; "
                    "without a duration, for up to 1h or --give-up")
      ->each([arguments](const std::string& text) {
        auto limit_ms = config::parse_duration_ms(text).value_or(0);
        arguments->waits = limit_ms > 0;
        arguments->give_up_ms = arguments->waits ? limit_ms : arguments->give_up_ms;
      });
  status->add_option("-g,--group", status.arguments->groups, "Fail unless this group can move; may be repeated")
      ->type_name("GROUP")
      ->allow_extra_args(false);
  status.arguments->give_up_ms = hour_ms;
  add_link_waiting(status);
  status->get_option("--give-up")->each([arguments](const std::string& text) {
    arguments->connection.wait_ms =
        std::min(arguments->connection.wait_ms, config::parse_duration_ms(text).value_or(0));
  });
}

void add_link_endings(link_commands& commands) {
  auto promote = commands.add_by_topic(
      "promote", promote_link,
      "Make mirrors writable without losing a record. Waits until the source's producers have stopped\n"
      "and everything is copied.",
      "  troupe link promote old\n  troupe link promote old --topics 'orders.*' --give-up 10m\n");
  promote->add_flag("--dry-run", promote.arguments->only_shows, "Check once whether that is possible now");
  add_link_waiting(promote);
  auto failover = commands.add_by_topic(
      "failover", fail_over_link, "Make mirrors writable with the records that they have, when the source is gone.",
      "  troupe link failover old --yes\n");
  auto repair =
      commands.add_by_topic("repair", repair_link, "Accept the loss that failed mirrors report, and go on mirroring.",
                            "  troupe link repair old --topics orders --dry-run\n");
  auto failback = commands.add_by_topic(
      "failback", fail_back_link,
      "Turn this cluster's topics into mirrors of the cluster that took them over. Discards the records\n"
      "that only this cluster has. First create a link to that cluster.",
      "  troupe link create back --source standby1:9092\n  troupe link failback back --export unsent\n");
  for (const auto& added : {failover, repair, failback}) {
    add_link_confirmation(added);
    add_link_waiting(added);
  }
  for (const auto& added : {repair, failback})
    added
        ->add_option("--export", added.arguments->export_directory,
                     "First save the records to discard as DIR/TOPIC.jsonl, for `troupe produce --input-format json`")
        ->check([](const std::string& path) { return path.empty() ? "the path is empty" : ""; })
        ->type_name("DIR");
}

} // namespace

void add_link_commands(CLI::App& app, invocation& chosen) {
  auto* family = add_command(app, "link", "Mirror topics from another cluster, to migrate or for disaster recovery.",
                             "  troupe link create old --source kafka1:9092\n  troupe link status old\n"
                             "  troupe link promote old\n");
  family->require_subcommand(1);
  link_commands commands{*family, chosen};
  add_link_check(*family, chosen);
  add_link_setup(commands);
  add_listing_command(*family, chosen, "list", "List the links.", "  troupe link list\n", list_links);
  add_link_status(commands);
  add_link_verify(*family, chosen);
  for (const auto& added :
       {commands.add_by_topic("pause", pause_link, "Stop copying. The mirrors stay read-only.",
                              "  troupe link pause old\n"),
        commands.add_by_topic("resume", resume_link, "Go on copying after a pause.", "  troupe link resume old\n")})
    add_dry_run_flag(*added.app, added.arguments->only_shows);
  add_link_endings(commands);
  auto remove =
      commands.add("delete", delete_link, "Delete a link. Promoted topics stay.", "  troupe link delete old\n");
  remove->add_flag("--delete-mirrors", remove.arguments->deletes_mirrors,
                   "Also delete the topics that are still mirrors");
  add_link_confirmation(remove);
}

} // namespace troupe::command
