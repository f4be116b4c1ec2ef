// troupe cluster refill: reassigns a replica away from its broker, which empties it, and back again.
#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/link/log_reader.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/operations/replica_logs.hpp"
#include "cli/cluster/replica_placement.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/interruption.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

struct refill_arguments {
  connection_arguments connection;
  std::string topic;
  std::int32_t partition = 0;
  std::int32_t broker = 0;
  bool is_json = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool shows_progress = false;
  std::int64_t give_up_ms = 3'600'000;
};

class replica_refill {
public:
  replica_refill(const refill_arguments& arguments, const streams& to, admin_client& client)
      : arguments_(arguments), client_(client), shown_(to.err, arguments.shows_progress) {}

  /// Changes nothing. The other calls need its success.
  result<void> check() {
    auto topic = describe();
    auto moving = topic.and_then([&](const auto&) { return client_.list_reassignments(); });
    auto balancer = moving.and_then([&](const auto&) { return describe_moves(client_); });
    if (!balancer)
      return fail(std::move(balancer));
    const auto& state = topic->partitions.front();
    others_ = replicas_ = state.replicas;
    if (std::erase(others_, arguments_.broker) == 0)
      return refuse("that broker has no replica of it");
    if (others_.empty())
      return refuse("there is no other replica to copy from");
    if (moving->contains({arguments_.topic, arguments_.partition}))
      return refuse("the partition is being reassigned; see `troupe cluster moves`");
    for (auto other : others_)
      if (std::ranges::count(state.in_sync, other) == 0)
        return refuse("the replica on broker " + std::to_string(other) + " is not in sync");
    if (!log_on(arguments_.broker))
      return refuse("that broker does not describe its log; check that it runs");
    if (is_cordoned(client_, arguments_.broker)
        || std::ranges::count(balancer->drained, arguments_.broker, &wire::move_report::drained_broker::node) > 0)
      return refuse("that broker is drained or cordoned, so it could not get the replica back");
    return {};
  }

  result<void> run() {
    const interruption interrupted;
    auto checked = hand_over().and_then([&](const auto& topic) { return read_source(topic, interrupted); });
    auto emptied = checked ? empty() : checked;
    // Also after a failure, which may have left the replicas reordered or the broker removed.
    auto restored = assign(replicas_);
    if (!restored)
      restored.error().detail += "; check with `troupe topic describe` that the partition gets all "
                                 + std::to_string(replicas_.size()) + " replicas back";
    return restored ? emptied : restored;
  }

private:
  static constexpr std::int64_t poll_ms = 200;
  static constexpr std::int64_t notice_wait_ms = 1'000;

  tl::unexpected<error> refuse(const std::string& why) const {
    return fail(errc::invalid_request, "cannot refill " + arguments_.topic + "-" + std::to_string(arguments_.partition)
                                           + " on broker " + std::to_string(arguments_.broker) + ": " + why);
  }

  result<admin_client::topic_info> describe() {
    return client_.describe_topic(arguments_.topic).and_then([&](const auto& all) { return all.only({partition_}); });
  }

  std::optional<storage::log_outline> log_on(std::int32_t broker) {
    const auto logs = describe_replica_logs(client_, selection_);
    const auto found = logs.find({arguments_.topic, partition_, broker});
    return found == logs.end() ? std::nullopt : std::optional{found->second};
  }

  result<void> assign(const admin_client::broker_ids& replicas) {
    placement one{{arguments_.topic, partition_, {}, replicas}};
    return begin_copies(client_, one).and_then([&](const auto& refused) -> result<void> {
      if (!refused.empty())
        return refuse(refused.front());
      return wait_for_copies(client_, one, arguments_.give_up_ms, shown_);
    });
  }

  /// Makes the first of the other replicas the leader, and so the source of the copy.
  result<admin_client::topic_info> hand_over() {
    auto reordered = others_;
    reordered.push_back(arguments_.broker);
    if (auto elected = assign(reordered).and_then([&] { return client_.elect_leaders(selection_); }); !elected)
      return fail(std::move(elected));
    for (const poll_timer timer{client_}; timer.pause(poll_ms);)
      if (auto topic = describe(); topic && topic->partitions.front().leader == others_.front())
        return topic;
    return refuse("broker " + std::to_string(others_.front()) + " did not become the leader");
  }

  /// If the source is damaged too, the old replica may have the last copy of some records.
  result<void> read_source(const admin_client::topic_info& topic, const interruption& interrupted) {
    cluster_log_reader reader{client_, topic, 4 * limits::mib};
    auto left = reader.bounds();
    if (!left)
      return fail(std::move(left));
    auto at = std::max(left->start, log_on(others_.front()).value_or(storage::log_outline{}).start);
    while (at < left->end && !interrupted.has_come()) {
      auto chunk = reader.read(at, false);
      if (!chunk)
        return refuse("the replica is kept, because the leader's copy cannot be read at offset "
                      + std::to_string(at.value()) + ": " + sentence_of(chunk.error()));
      at = chunk->next;
      shown_.show([&] { return "checking the leader's copy at offset " + std::to_string(at.value()); });
    }
    return interrupted.has_come() ? result<void>{refuse("the command was interrupted")} : result<void>{};
  }

  /// A broker that misses its removal keeps its log. Its partition hears of it a moment after the broker does.
  result<void> empty() {
    if (auto removed = assign(others_); !removed)
      return removed;
    for (const poll_timer timer{client_}; timer.pause(poll_ms);)
      if (!log_on(arguments_.broker) && client_.describe_log_directories(arguments_.broker)) {
        timer.pause(notice_wait_ms);
        return {};
      }
    return refuse("that broker did not give up its replica");
  }

  const refill_arguments& arguments_;
  admin_client& client_;
  progress shown_;
  const partition_id partition_{arguments_.partition};
  const admin_client::partitions_by_topic selection_{{arguments_.topic, {partition_}}};
  admin_client::broker_ids replicas_;
  admin_client::broker_ids others_;
};

int refill_replica(const refill_arguments& arguments, const streams& to, admin_client& client) {
  replica_refill refill{arguments, to, client};
  auto allowed = check_permissions(client, {{acl_operation::alter, acl_resource::cluster},
                                            {acl_operation::read, acl_resource::topic, arguments.topic}});
  if (auto checked = allowed ? refill.check() : allowed; !checked)
    return report(to, checked.error());
  auto discards = [] { return discard_list{"The partition has one replica less until the new copy is complete."}; };
  if (!discard_prompt{arguments.is_confirmed, arguments.is_dry_run, arguments.is_json}.allows(to, discards, &client))
    return exit_failed;
  if (auto done = arguments.is_dry_run ? result<void>{} : refill.run(); !done)
    return report(to, done.error());
  const admin_client::outcome refilled{.name = arguments.topic, .partition = partition_id{arguments.partition}};
  return report_partitions(to, admin_client::outcomes{refilled}, arguments.is_json,
                           arguments.is_dry_run ? "would refill the replica" : "refilled the replica");
}

} // namespace

void add_refill_command(CLI::App& cluster, invocation& chosen) {
  auto added = add_listing_command(cluster, chosen, "refill",
                                   "Delete one damaged replica, and copy it again from another broker.\n"
                                   "Reads the other copy first. The partition stays available.",
                                   "  troupe cluster refill orders --partition 0 --node 2\n", refill_replica);
  auto& arguments = *added.arguments;
  added->add_option("TOPIC", arguments.topic, "The name of the topic")->required();
  for (auto* number : {added->add_option("-p,--partition", arguments.partition, "The partition"),
                       added->add_option("--node", arguments.broker, "The broker that has the damaged replica")})
    number->required()->check(non_negative())->type_name("N");
  add_dry_run_flag(*added.app, arguments.is_dry_run);
  add_discard_confirmation(*added.app, arguments.is_confirmed);
  add_duration(*added.app, "--give-up", arguments.give_up_ms, "Stop waiting for the copy after this time");
  add_progress_flag(*added.app, arguments.shows_progress);
}

} // namespace troupe::command
