// troupe cluster drain, undrain, pin, unpin and moves
#include "actors/admin_client/placement_admin.hpp"
#include "cli/cluster/directory_drain.hpp"
#include "cli/cluster/drain.hpp"
#include "cli/cluster/move_text.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/node_list_text.hpp"

#include <ostream>

namespace troupe::command {

namespace {

struct balance_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  bool returns_at_once = false;
  bool shows_progress = false;
  std::int64_t give_up_ms = 3'600'000;
  std::int32_t node = 0;
  std::optional<std::string> directory;
  std::string topic;
  std::vector<std::int32_t> partitions;
};

int tell_drain(const balance_arguments& arguments, const streams& to, const char* state, const std::string& text) {
  json line{{"node", arguments.node}, {"state", state}, {"dry_run", arguments.is_dry_run}};
  if (arguments.directory)
    line["directory"] = *arguments.directory;
  if (arguments.is_json)
    to.out << to_line(line);
  else
    to.out << (arguments.directory ? *arguments.directory + " of " : "") << "broker " << arguments.node << text << '\n';
  return exit_done;
}

int drain_broker(const balance_arguments& arguments, const streams& to, admin_client& client) {
  const broker_directory disk{arguments.node, arguments.directory.value_or("")};
  if (auto done = arguments.directory
                      ? start_directory_drain(client, disk, arguments.is_dry_run)
                      : admin_requests::set_drained(client, {arguments.node}, true, arguments.is_dry_run);
      !done)
    return report(to, done.error());
  if (arguments.is_dry_run)
    return tell_drain(arguments, to, "draining", " can be drained");
  if (arguments.returns_at_once)
    return tell_drain(arguments, to, "draining",
                      arguments.directory ? " is being drained; run this command without --no-wait to follow it"
                                          : " is being drained; `troupe cluster moves` shows the progress");
  auto done = [&] {
    progress shown{to.err, arguments.shows_progress};
    return arguments.directory ? wait_until_empty(client, disk, arguments.give_up_ms, shown)
                               : wait_until_drained(client, arguments.node, arguments.give_up_ms, shown);
  }();
  return done ? tell_drain(arguments, to, "drained", " is drained: it has no replicas and gets no new ones")
              : report(to, done.error());
}

int undrain_broker(const balance_arguments& arguments, const streams& to, admin_client& client) {
  if (auto done = arguments.directory
                      ? undrain_directory(client, {arguments.node, *arguments.directory}, arguments.is_dry_run)
                      : admin_requests::set_drained(client, {arguments.node}, false, arguments.is_dry_run);
      !done)
    return report(to, done.error());
  if (arguments.is_dry_run)
    return tell_drain(arguments, to, "undrained", " would get replicas again");
  return tell_drain(arguments, to, "undrained",
                    arguments.directory ? " can get replicas again"
                                        : " can get replicas again, except in cordoned data directories");
}

template <bool IsPinned>
int pin_partitions(const balance_arguments& arguments, const streams& to, admin_client& client) {
  if (auto topic = client.describe_topic(arguments.topic); !topic && topic.error() == errc::not_found)
    return report(to, topic.error());
  std::vector<admin_requests::partition_pin> pins;
  for (auto partition : arguments.partitions.empty() ? std::vector{-1} : arguments.partitions)
    pins.push_back({arguments.topic, partition, IsPinned});
  if (auto done = admin_requests::set_pins(client, std::move(pins), arguments.is_dry_run); !done)
    return report(to, done.error());
  if (arguments.is_json)
    to.out << to_line({{"topic", arguments.topic},
                       {"partitions", arguments.partitions.empty() ? json() : json(arguments.partitions)},
                       {"pinned", IsPinned}});
  else
    to.out << (arguments.is_dry_run ? "would " : "") << (IsPinned ? "pin" : "unpin")
           << (arguments.is_dry_run ? " " : "ned ")
           << (arguments.partitions.empty() ? "all partitions" : "partition(s) " + node_list_text(arguments.partitions))
           << " of " << arguments.topic << '\n';
  return exit_done;
}

int show_moves(const balance_arguments& arguments, const streams& to, admin_client& client) {
  auto moves = admin_requests::describe_moves(client);
  if (!moves)
    return report(to, moves.error());
  to.out << (arguments.is_json ? to_line(admin_requests::move_report_json<json>(*moves)) : move_report_text(*moves));
  return exit_done;
}

client_command<balance_arguments> add_balance_command(CLI::App& cluster, invocation& chosen, const std::string& name,
                                                      const std::string& description, const std::string& example,
                                                      client_action<balance_arguments> action) {
  auto added =
      add_client_command(cluster, chosen, name, description, "  troupe cluster " + name + example + '\n', action);
  add_json_flag(*added.app, added.arguments->is_json, "Print one JSON object");
  if (action != show_moves)
    add_dry_run_flag(*added.app, added.arguments->is_dry_run);
  return added;
}

} // namespace

void add_balance_commands(CLI::App& cluster, invocation& chosen) {
  auto drain = add_balance_command(
      cluster, chosen, "drain",
      "Move all replicas off a broker, and place no new ones on it, also after restarts. Waits until it is empty;\n"
      "if this command is interrupted, the drain goes on.",
      " 3\n  troupe cluster drain 3 --directory /mnt/disk2/troupe", drain_broker);
  drain->add_flag("--no-wait", drain.arguments->returns_at_once, "Return once the drain has started");
  add_duration(*drain.app, "--give-up", drain.arguments->give_up_ms,
               "Fail if the drain makes no progress within this time; it continues in the background");
  add_progress_flag(*drain.app, drain.arguments->shows_progress);
  auto undrain = add_balance_command(cluster, chosen, "undrain",
                                     "Stop draining a broker and let it get replicas again.", " 3", undrain_broker);
  auto is_named = [](const std::string& path) { return std::string{path.empty() ? "the path is empty" : ""}; };
  drain
      ->add_option("--directory", drain.arguments->directory,
                   "Empty only this data directory, into the broker's others, and cordon it")
      ->type_name("PATH")
      ->check(is_named);
  undrain
      ->add_option("--directory", undrain.arguments->directory,
                   "Uncordon this data directory, and cancel the moves out of it")
      ->type_name("PATH")
      ->check(is_named);
  for (const auto& command : {drain, undrain})
    command->add_option("NODE", command.arguments->node, "The id of the broker")->required()->check(non_negative());

  auto pin = add_balance_command(cluster, chosen, "pin",
                                 "Keep the balancer from moving a topic's partitions, except off a drained or lost "
                                 "broker.\nPartitions that were assigned by hand are pinned already.",
                                 " orders", pin_partitions<true>);
  auto unpin = add_balance_command(cluster, chosen, "unpin", "Let the balancer move a topic's partitions again.",
                                   " orders --partition 0", pin_partitions<false>);
  for (const auto& command : {pin, unpin}) {
    command->add_option("TOPIC", command.arguments->topic, "The name of the topic")->required();
    add_partition_filter(*command.app, command.arguments->partitions);
  }

  add_balance_command(cluster, chosen, "moves",
                      "Show what the balancer is doing, drained brokers, pinned partitions, and the cause, progress "
                      "and\ntime left of each replica move.",
                      "", show_moves);
}

} // namespace troupe::command
