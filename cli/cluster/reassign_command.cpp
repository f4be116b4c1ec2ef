// troupe cluster reassign: spreads the replicas of partitions over brokers, and waits until they are there.
#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/cluster/cluster_view.hpp"
#include "cli/cluster/replica_placement.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "runtime/metadata/controller/spreading.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

struct reassign_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::vector<std::string> topics;
  std::vector<std::int32_t> without;
  std::int32_t replication_factor = 0; ///< 0: as it is
  bool cancels = false;
  bool only_shows = false;
  bool shows_progress = false;
  std::int64_t give_up_ms = 3'600'000;
};

/// The brokers that are to have replicas. Who only starts again must not lose all that it has.
result<std::vector<metadata::spread_broker>> targets(const reassign_arguments& arguments,
                                                     const operations::cluster_view& view, const placement& all) {
  auto& without = arguments.without;
  for (auto id : without)
    if (!has_replicas(all, id)
        && std::none_of(view.brokers.begin(), view.brokers.end(), [id](auto& broker) { return broker.id == id; }))
      return fail(errc::invalid_request, "there is no broker " + std::to_string(id));
  std::vector<metadata::spread_broker> chosen;
  for (auto& broker : view.brokers) {
    if (std::find(without.begin(), without.end(), broker.id) != without.end())
      continue;
    auto id = std::to_string(broker.id);
    if (!broker.is_fenced)
      chosen.push_back({node_id{broker.id}, broker.rack.value_or("")});
    else if (has_replicas(all, broker.id))
      return fail(errc::invalid_request,
                  "broker " + id + " has replicas but is offline: restart it, or move them with --without " + id);
  }
  return chosen;
}

result<void> place_anew(const reassign_arguments& arguments, const std::vector<metadata::spread_broker>& brokers,
                        placement& all) {
  std::vector<metadata::spread_partition> partitions;
  std::size_t topic = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (i > 0 && all[i].topic != all[i - 1].topic)
      ++topic;
    auto& one = partitions.emplace_back(metadata::spread_partition{topic, {}});
    for (auto broker : all[i].before)
      one.replicas.emplace_back(broker);
  }
  auto placed = metadata::spread(brokers, partitions, static_cast<std::size_t>(arguments.replication_factor));
  if (!placed)
    return fail(placed.error().code,
                placed.error().detail + ": start another broker first, or lower --replication-factor");
  for (std::size_t i = 0; i < all.size(); ++i)
    for (auto node : (*placed)[i])
      all[i].after.push_back(node.value());
  return {};
}

int cancel_reassignments(const reassign_arguments& arguments, const streams& to, admin_client& client) {
  auto chosen = look_at_replicas(client, arguments.topics);
  auto running = chosen.and_then([&](const placement&) { return client.list_reassignments(); });
  if (!running)
    return report(to, running.error());
  admin_client::reassignments cancelled;
  admin_client::outcomes expected;
  for (const auto& one : *chosen)
    if (running->contains({one.topic, one.partition.value()})) {
      cancelled.try_emplace({one.topic, one.partition.value()});
      expected.push_back({.name = one.topic, .partition = one.partition});
    }
  if (cancelled.empty() && !arguments.is_json)
    to.out << "no reassignment is in progress\n";
  return arguments.only_shows
             ? report_partitions(to, expected, arguments.is_json, "would cancel the reassignment")
             : report_partitions(to, client.reassign(cancelled), arguments.is_json, "cancelled the reassignment");
}

result<placement> plan(reassign_arguments arguments, const wire::move_report& balancer, admin_client& client) {
  for (const auto& broker : balancer.drained)
    arguments.without.push_back(broker.node);
  auto view = operations::look_at_partitions(client);
  if (!view)
    return fail(std::move(view));
  auto all = look_at_replicas(client, arguments.topics);
  if (!all)
    return all;
  auto brokers = targets(arguments, *view, *all);
  if (!brokers)
    return fail(std::move(brokers));
  for (auto& broker : *brokers)
    broker.is_cordoned = admin_requests::is_cordoned(client, broker.node.value());
  if (auto placed = place_anew(arguments, *brokers, *all); !placed)
    return fail(std::move(placed));
  return all;
}

/// Otherwise the balancer would move replicas back to the brokers of --without.
result<void> keep_off(const reassign_arguments& arguments, const streams& to, admin_client& client) {
  std::vector<admin_requests::partition_pin> pins;
  for (const auto& topic : arguments.topics)
    pins.push_back({topic});
  auto is_drain = pins.empty();
  return (is_drain ? admin_requests::set_drained(client, arguments.without, true)
                   : admin_requests::set_pins(client, std::move(pins)))
      .transform([&] {
        report(to, is_drain ? "auto_balance is on, so the brokers stay drained until `troupe cluster undrain`"
                            : "auto_balance is on, so the topics stay pinned until `troupe cluster unpin`");
      });
}

int reassign(const reassign_arguments& arguments, const streams& to, admin_client& client) {
  if (auto allowed = arguments.only_shows ? operations::check_may_alter_cluster(client) : result<void>{}; !allowed)
    return report(to, allowed.error());
  if (arguments.cancels)
    return cancel_reassignments(arguments, to, client);
  const auto described = admin_requests::describe_moves(client);
  if (!described && admin_requests::is_unavailable(described.error()))
    return report(to, "cannot check which brokers are drained: " + operations::sentence_of(described.error()));
  auto balancer = described.value_or(wire::move_report{});
  auto all = plan(arguments, balancer, client);
  if (!all)
    return report(to, all.error());
  if (arguments.is_json)
    to.out << moves_as_json(*all);
  else
    to.out << (arguments.only_shows ? moves_as_text(*all) : "") << shares_as_text(*all);
  to.out.flush();
  if (arguments.only_shows)
    return exit_done;
  auto refused = begin_copies(client, *all);
  if (!refused)
    return report(to, refused.error());
  if (balancer.auto_balance && !arguments.without.empty())
    if (auto kept = keep_off(arguments, to, client); !kept)
      refused->push_back(operations::sentence_of(kept.error()));
  progress shown{to.err, arguments.shows_progress};
  auto done = wait_for_copies(client, *all, arguments.give_up_ms, shown);
  for (auto& why : *refused)
    report(to, why);
  if (!done)
    return report(to, done.error());
  return refused->empty() ? exit_done : exit_failed;
}

} // namespace

void add_reassign_command(CLI::App& cluster, invocation& chosen) {
  auto added = add_listing_command(
      cluster, chosen, "reassign",
      "Balance partition replicas across brokers and racks with as few moves as possible, after adding a broker\n"
      "or before removing one. Partitions stay available. Waits until the new replicas are in sync.",
      "  troupe cluster reassign --dry-run\n"
      "  troupe cluster reassign --without 3                  move all replicas off broker 3\n"
      "  troupe cluster reassign orders --replication-factor 3\n",
      reassign);
  auto& arguments = *added.arguments;
  added->add_option("TOPIC", arguments.topics, "Names of topics; all if none is given");
  added->add_option("--without", arguments.without, "Move all replicas off these brokers, comma-separated")
      ->check(non_negative())
      ->delimiter(',')
      ->type_name("N")
      ->allow_extra_args(false);
  added
      ->add_option("-r,--replication-factor", arguments.replication_factor,
                   "New replication factor; unchanged by default")
      ->check(CLI::Range(1, 32767))
      ->type_name("N");
  added->add_flag("--cancel", arguments.cancels, "Cancel reassignments in progress and keep the original replicas")
      ->excludes("--without", "--replication-factor");
  added->add_flag("--dry-run", arguments.only_shows, "Show the reassignment plan without executing it");
  add_duration(*added.app, "--give-up", arguments.give_up_ms,
               "Fail if no partition finishes within this time; the reassignment continues in the background");
  add_progress_flag(*added.app, arguments.shows_progress);
}

} // namespace troupe::command
