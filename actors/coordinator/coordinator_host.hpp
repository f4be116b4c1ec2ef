// The shard host of __consumer_offsets, and the address for group requests.
#pragma once

#include "actors/coordinator/group_coordinator.hpp"
#include "actors/coordinator/shard_host.hpp"

namespace troupe {

using coordinator_host_actor = shard_host_actor::extend_with<group_actor>;

struct coordinator_host_settings {
  controller_actor controller;
  view_source partitions;
  metadata_cache_actor cache;
  coordinator::group_settings groups;
  std::int32_t topic_partitions = 50;
  std::int32_t topic_replicas = 3; ///< with fewer brokers it starts with fewer, and the controller adds the rest
  std::uint64_t seed = 0;
  const clock_port* clock = nullptr;
  std::shared_ptr<const broker_lease> lease; ///< null: no other node could lead
  coordinator_metrics_ptr metrics;
  supervision_log_ptr supervision;
  /// The topic is not created until `topic_replicas` brokers have registered (KIP-115).
  bool requires_all_replicas = false;
  shard_directory_ptr directory = {}; ///< for group_router(); null: requests are sent to the host itself
};

/// Delivers each request to its group's actor or shard. Stays valid across restarts of the host.
group_actor group_router(caf::actor_system& system, shard_directory_ptr directory);

class coordinator_host_state : public shard_host {
public:
  static inline const char* name = "coordinator_host";

  explicit coordinator_host_state(coordinator_host_actor::pointer self)
      : shard_host(self, name), system_(self->system()) {}

  void start(coordinator_host_settings settings);
  void ask(group_request& request) { caf::anon_send(router_, std::move(request)); }

private:
  caf::actor_system& system_;
  group_actor router_;
};

coordinator_host_actor::behavior_type
coordinator_host(coordinator_host_actor::stateful_pointer<coordinator_host_state> self,
                 coordinator_host_settings settings);

} // namespace troupe
