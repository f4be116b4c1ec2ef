// troupe cluster refill: has a broker fetch one of its replicas again, and waits for the copy.
#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/operations/refill.hpp"
#include "cli/cluster/replica_placement.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/interruption.hpp"
#include "cli/common/progress.hpp"
#include "cli/topic/discard_prompt.hpp"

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

result<void> run_refill(const refill_arguments& arguments, const operations::refill_target& target,
                        const admin_client::topic_info& topic, const streams& to, admin_client& client) {
  constexpr std::int64_t poll_ms = 200;
  const interruption interrupted;
  progress shown{to.err, arguments.shows_progress};
  auto goes_on = [&](offset at) {
    shown.show([&] { return "checking the other copy at offset " + std::to_string(at.value()); });
    return !interrupted.has_come();
  };
  auto epoch = operations::read_refill_source(client, target, topic, goes_on).and_then([&] {
    return operations::begin_refill(client, target);
  });
  if (!epoch)
    return fail(std::move(epoch));
  for (const poll_timer timer{&client, arguments.give_up_ms};
       !operations::is_refilled(client, target, *epoch).value_or(false);) {
    shown.show([] { return "copying the replica"; });
    if (interrupted.has_come() || !timer.pause(poll_ms))
      return fail(errc::timed_out, "the replica is not in sync yet; the refill continues in the background");
  }
  return {};
}

int refill_replica(const refill_arguments& arguments, const streams& to, admin_client& client) {
  const operations::refill_target target{arguments.topic, partition_id{arguments.partition}, arguments.broker};
  const auto topic = operations::check_permissions(
                         client, {{security::acl_operation::alter, security::acl_resource::cluster},
                                  {security::acl_operation::read, security::acl_resource::topic, arguments.topic}})
                         .and_then([&] { return operations::check_refill(client, target); });
  if (!topic)
    return report(to, topic.error());
  auto discards = [] {
    return operations::discard_list{
        "The partition has one replica less in sync until the new copy is complete. If that is below "
        "min.insync.replicas, it refuses acks=all for so long."};
  };
  if (!discard_prompt{arguments.is_confirmed, arguments.is_dry_run, arguments.is_json}.allows(to, discards, &client))
    return exit_failed;
  if (auto done = arguments.is_dry_run ? result<void>{} : run_refill(arguments, target, *topic, to, client); !done)
    return report(to, done.error());
  const admin_client::outcome refilled{.name = arguments.topic, .partition = partition_id{arguments.partition}};
  return report_partitions(to, admin_client::outcomes{refilled}, arguments.is_json,
                           arguments.is_dry_run ? "would refill the replica" : "refilled the replica");
}

} // namespace

void add_refill_command(CLI::App& cluster, invocation& chosen) {
  auto added = add_listing_command(cluster, chosen, "refill",
                                   "Copy one damaged replica again from another broker.\n"
                                   "Reads the other copy first, and keeps the old log until the new one is in sync.",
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
