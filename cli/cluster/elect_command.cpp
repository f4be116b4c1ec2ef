// troupe cluster elect-leaders
#include "cli/cluster/replica_placement.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

struct elect_arguments {
  connection_arguments connection;
  std::vector<std::string> topics;
  std::vector<std::int32_t> partitions;
  bool is_unclean = false;
  bool is_json = false;
};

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
                 "Let an out-of-sync replica lead a leaderless partition; this can lose records")
      ->needs(topics);
}

} // namespace troupe::command
