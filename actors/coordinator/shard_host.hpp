// Supervises one shard actor for each partition of an internal topic that this node leads, and creates the topic when
// the first client needs it. Requests bypass it: see shard_directory.
//
// A shard belongs to one leader epoch and one incarnation of the partition actor. When either changes it stops, and
// its successor loads the log, on this node or on the new leader.
#pragma once

#include "actors/coordinator/shard_directory.hpp"
#include "actors/coordinator/shard_driver.hpp"
#include "actors/interface/broker_view.hpp"
#include "actors/interface/controller_messages.hpp"
#include "actors/supervision/supervisor.hpp"

#include <functional>
#include <map>
#include <string>

namespace troupe {

struct started_shard {
  caf::actor actor;      ///< implements shard_actor
  caf::actor requests{}; ///< what the directory lists; null: `actor`
};

struct shard_host_settings {
  std::string topic;
  std::int32_t topic_partitions = 50;
  std::int32_t topic_replicas = 3;    ///< with fewer brokers it starts with fewer, and the controller adds the rest
  bool requires_all_replicas = false; ///< wait for `topic_replicas` brokers instead (KIP-115)
  std::string replicas_option;        ///< for the log: the option behind `topic_replicas`
  std::string service;                ///< for the log: "consumer groups"
  metadata::config_overrides topic_configs; ///< in addition to those of a compacted topic
  const supervision::child_spec* shard_spec = nullptr;
  std::function<started_shard(caf::actor_system&, const shard_context&)> spawn_shard;
  shard_directory_ptr directory;
  controller_actor controller;
  view_source partitions;
  metadata_cache_actor cache;
  std::uint64_t seed = 0;
  const clock_port* clock = nullptr;
  std::shared_ptr<const broker_lease> lease; ///< null: no other node could lead
  supervision_log_ptr supervision;
};

using shard_host_actor = caf::typed_actor<caf::reacts_to<view_update>, caf::reacts_to<metadata_update>,
                                          caf::reacts_to<controller_reply>, caf::reacts_to<shard_topic_wanted>>;

/// The base of a host actor's state.
class shard_host {
public:
  shard_host(caf::scheduled_actor* self, std::string_view label) : self_(self), label_(label) {}
  ~shard_host();

  void start(shard_host_settings settings);
  void on(const view_update& update);
  void on(const metadata_update& update);
  void on(const controller_reply& reply);

  /// The handlers of shard_host_actor, followed by `more`.
  template <class Handle, class... Handlers>
  typename Handle::behavior_type behavior(Handlers... more) {
    return {[this](const view_update& m) { on(m); }, [this](const metadata_update& m) { on(m); },
            [this](const controller_reply& m) { on(m); }, [this](shard_topic_wanted) { create_topic(); },
            std::move(more)...};
  }

private:
  struct shard {
    partition_actor log;
    leader_epoch epoch;
    caf::actor actor{}; ///< null while it restarts
    supervision::child_id id = 0;
  };

  void supervise(std::int32_t partition);
  caf::actor launch(std::int32_t partition);
  void publish(std::int32_t partition, const started_shard& started);
  void create_topic();

  caf::scheduled_actor* self_;
  std::string_view label_;
  shard_host_settings settings_;
  view_ptr view_ = std::make_shared<broker_view>();
  metadata::image_ptr newest_; ///< may be ahead of the view
  std::map<std::int32_t, shard> shards_;
  supervision::supervisor supervisor_{self_, label_};
  bool is_creating_ = false;
  std::int32_t warned_at_brokers_ = -1; ///< the broker count that was last logged as too low
};

/// Gives a host actor the name of its row in the supervision tree.
template <const supervision::child_spec& Spec>
struct named_shard_host : shard_host {
  static inline const char* name = Spec.name.data();
  explicit named_shard_host(caf::scheduled_actor* self) : shard_host(self, Spec.name) {}
};

template <const supervision::child_spec& Spec>
shard_host_actor::behavior_type run_shard_host(shard_host_actor::stateful_pointer<named_shard_host<Spec>> self,
                                               shard_host_settings settings) {
  self->state.start(std::move(settings));
  return self->state.template behavior<shard_host_actor>();
}

} // namespace troupe
