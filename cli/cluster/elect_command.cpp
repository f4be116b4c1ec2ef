// troupe cluster elect-leaders
#include "actors/operations/election_preview.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/cluster/replica_placement.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/topic/discard_prompt.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

struct elect_arguments {
  connection_arguments connection;
  std::vector<std::string> topics;
  std::vector<std::int32_t> partitions;
  bool is_unclean = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_json = false;
};

std::string election_text(const operations::election_preview& one, bool is_dry_run) {
  auto text = one.topic + '-' + std::to_string(one.partition.value()) + ": ";
  if (one.leader < 0)
    return text + (one.replicas.empty() ? "the preferred replica is not in sync" : "no replica has described its log");
  text += "broker " + std::to_string(one.leader) + (is_dry_run ? " would lead" : " will lead");
  for (const auto& [broker, log, loses_from] : one.replicas)
    text += "; broker " + std::to_string(broker)
            + (log ? log->start == log->end ? " has no records"
                                            : " has offsets " + operations::offsets_text(log->start, log->end)
                                                  + " and loses " + operations::offsets_text(loses_from, log->end)
                   : " is not available, and loses whatever it has from offset " + std::to_string(loses_from.value())
                         + " on");
  return text;
}

json election_json(const operations::election_preview& one) {
  auto replicas = json_array(one.replicas, [](const operations::election_preview::replica& each) {
    return json{{"broker", each.broker},
                {"start", each.log ? json(each.log->start.value()) : json{}},
                {"end", each.log ? json(each.log->end.value()) : json{}},
                {"loses_from", each.loses_from.value()}};
  });
  return {{"topic", one.topic},    {"partition", one.partition.value()},
          {"ok", one.leader >= 0}, {"dry_run", true},
          {"leader", one.leader},  {"replicas", replicas}};
}

int show_elections(const elect_arguments& arguments, const streams& to,
                   const result<std::vector<operations::election_preview>>& all) {
  if (!all)
    return report(to, all.error());
  for (const auto& one : *all)
    to.out << (arguments.is_json ? to_line(election_json(one)) : election_text(one, true) + '\n');
  if (all->empty() && !arguments.is_json)
    to.out << "no election is needed\n";
  return std::ranges::count(*all, -1, &operations::election_preview::leader) == 0 ? exit_done : exit_failed;
}

int elect(const elect_arguments& arguments, const streams& to, admin_client& client) {
  auto all = look_at_replicas(client, arguments.topics);
  if (!all)
    return report(to, all.error());
  admin_client::partitions_by_topic chosen;
  for (const auto& one : *all)
    if (arguments.partitions.empty() || std::ranges::count(arguments.partitions, one.partition.value()) > 0)
      chosen[one.topic].push_back(one.partition);
  if (chosen.empty() && !arguments.partitions.empty())
    return report(to, "the topics have none of these partitions");
  if (arguments.is_dry_run)
    return show_elections(arguments, to, operations::check_may_alter_cluster(client).and_then([&] {
      return operations::preview_elections(client, chosen, arguments.is_unclean);
    }));
  auto find_losses = [&] {
    operations::discard_list losses;
    if (auto previews = operations::preview_elections(client, chosen, true))
      for (const auto& one : *previews)
        losses.push_back(election_text(one, false));
    else
      losses.push_back("The election may lose records, which cannot be counted: " + previews.error().detail);
    return losses;
  };
  if (arguments.is_unclean
      && !discard_prompt{arguments.is_confirmed, false, arguments.is_json}.allows(to, find_losses, &client))
    return exit_failed;
  auto elected = client.elect_leaders(chosen, arguments.is_unclean);
  if (elected)
    std::erase_if(*elected, [](auto& one) { return one.code == wire::error_code::election_not_needed; });
  if (elected && elected->empty() && !arguments.is_json)
    to.out << "no election is needed\n";
  return report_partitions(to, elected, arguments.is_json, "elected a new leader");
}

} // namespace

void add_elect_command(CLI::App& cluster, invocation& chosen) {
  auto added =
      add_listing_command(cluster, chosen, "elect-leaders", "Move partition leadership back to the preferred replicas.",
                          "  troupe cluster elect-leaders orders\n", elect);
  auto* topics = added->add_option("TOPIC", added.arguments->topics, "Names of topics; all if none is given");
  add_partition_filter(*added.app, added.arguments->partitions);
  added
      ->add_flag("--unclean", added.arguments->is_unclean,
                 "Let the best available log lead a leaderless partition; this can lose records")
      ->needs(topics);
  added->add_flag("--dry-run", added.arguments->is_dry_run, "Show the new leaders and what each replica would lose");
  add_discard_confirmation(*added.app, added.arguments->is_confirmed);
}

} // namespace troupe::command
