// Runs a coordinator for each partition of __consumer_offsets that this node leads, and passes requests on to them;
// makes the topic when the first client asks for a coordinator.
//
// A coordinator belongs to one leadership: one leader epoch and one life of the partition's actor. When either changes
// it ends, and the next one reads the log anew: on this node or on the one that leads then.
#pragma once

#include "actors/coordinator/group_coordinator.hpp"
#include "actors/interface/broker_view.hpp"
#include "actors/supervision/supervisor.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace troupe {

using coordinator_host_actor =
    group_actor::extend<caf::reacts_to<view_update>, caf::reacts_to<metadata_update>, caf::reacts_to<controller_reply>>;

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
};

class coordinator_host_state {
public:
  static inline const char* name = "coordinator_host";

  explicit coordinator_host_state(coordinator_host_actor::pointer self) : self_(self) {}

  void start(coordinator_host_settings settings);
  void ask(group_request& request);
  void on(const view_update& update);
  void on(const metadata_update& update);
  void on(const controller_reply& reply);
  void on_down(const caf::down_msg& down) { supervisor_.on_down(down); }
  void stop(const caf::error& reason) { self_->quit(reason); }

private:
  /// By what a coordinator is bound.
  struct leadership {
    caf::actor_id partition = 0;
    leader_epoch epoch;
    friend bool operator==(const leadership&, const leadership&) = default;
  };
  struct shard {
    leadership of;
    group_coordinator_actor actor; ///< null: it died and is being brought back
    supervision::child_id id = 0;
  };
  using shard_map = std::map<std::int32_t, shard>;

  const metadata::topic* topic() const;
  void find(const group_request& request);
  void list(const group_request& request);
  void create_topic();
  supervision::child_id supervise(std::int32_t partition);
  caf::actor launch(std::int32_t partition, shard& into);

  coordinator_host_actor::pointer self_;
  coordinator_host_settings settings_;
  view_ptr view_ = std::make_shared<broker_view>();
  metadata::image_ptr newest_; ///< may be ahead of the view: what it lacks, nobody tells a coordinator that begins
  shard_map shards_;
  supervision::supervisor supervisor_{self_, name};
  bool is_creating_ = false;
  std::int32_t warned_at_brokers_ = -1; ///< the broker count that was last logged as too low
};

coordinator_host_actor::behavior_type
coordinator_host(coordinator_host_actor::stateful_pointer<coordinator_host_state> self,
                 coordinator_host_settings settings);

} // namespace troupe
