#include "actors/coordinator/coordinator_host.hpp"

#include "actors/coordinator/group_listing.hpp"
#include "actors/scheduler/direct_address.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe {

namespace {

void route_group_request(caf::actor_system& system, const shard_directory& directory, group_request& request) {
  if (std::holds_alternative<coordinator::find_coordinator>(request.what)) {
    auto node = directory.coordinator_of(request.group);
    auto code = node == metadata::no_leader ? errc::coordinator_not_available : errc::none;
    caf::anon_send(request.reply_to, group_reply{request.tag, code, coordinator::find_coordinator_reply{node}});
  } else if (std::holds_alternative<coordinator::list_groups>(request.what)) {
    auto shards = directory.shards();
    std::vector<group_coordinator_actor> asked;
    for (const auto& shard : shards)
      if (shard)
        asked.push_back(caf::actor_cast<group_coordinator_actor>(shard));
    system.spawn(group_listing, request.tag, request.reply_to, asked, asked.size() == shards.size());
  } else if (auto code = directory.send(request.group, request); code != errc::none) {
    caf::anon_send(request.reply_to, group_reply{request.tag, code, {}});
  }
}

started_shard spawn_group_shard(const coordinator_host_settings& host, caf::actor_system& system,
                                const shard_context& context) {
  const group_coordinator_settings settings{context.host,  context.partition, context.log,     context.epoch,
                                            context.image, host.groups,       context.seed,    context.clock,
                                            context.lease, host.metrics,      host.supervision};
  const group_call_receiver shard = system.spawn(group_coordinator, group_coordinator_settings{settings});
  auto route = [routes = settings.routes, shard](group_request& request) { routes->send(std::move(request), shard); };
  return {supervision::untyped(shard), supervision::untyped(routing_address<group_request>(system, route))};
}

} // namespace

group_actor group_router(caf::actor_system& system, shard_directory_ptr directory) {
  return routing_address<group_request>(system, [&system, directory = std::move(directory)](group_request& request) {
    route_group_request(system, *directory, request);
  });
}

void coordinator_host_state::start(coordinator_host_settings settings) {
  auto directory = settings.directory ? settings.directory : std::make_shared<shard_directory>();
  router_ = group_router(system_, directory);
  shard_host::start({.topic = std::string{metadata::offsets_topic_name},
                     .topic_partitions = settings.topic_partitions,
                     .topic_replicas = settings.topic_replicas,
                     .requires_all_replicas = settings.requires_all_replicas,
                     .replicas_option = "offsets_topic_replication_factor",
                     .service = "consumer groups",
                     .topic_configs = {},
                     .shard_spec = &supervision::tree::group_coordinator,
                     .spawn_shard = std::bind_front(spawn_group_shard, settings),
                     .directory = std::move(directory),
                     .controller = settings.controller,
                     .partitions = settings.partitions,
                     .cache = settings.cache,
                     .seed = settings.seed,
                     .clock = settings.clock,
                     .lease = settings.lease,
                     .supervision = settings.supervision});
}

coordinator_host_actor::behavior_type
coordinator_host(coordinator_host_actor::stateful_pointer<coordinator_host_state> self,
                 coordinator_host_settings settings) {
  auto* state = &self->state;
  state->start(std::move(settings));
  return state->behavior<coordinator_host_actor>([state](group_request& m) { state->ask(m); });
}

} // namespace troupe
