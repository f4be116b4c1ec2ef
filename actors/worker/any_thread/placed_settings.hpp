// The settings of one [[actor]] on one node, and those of each of its instances.
#pragma once

#include "actors/supervision/supervision_log.hpp"
#include "actors/worker/any_thread/actor_directory.hpp"
#include "actors/worker/any_thread/store_places.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/failures/instance_history.hpp"
#include "runtime/worker/failures/trial_gate.hpp"
#include "runtime/worker/intake/shared_table.hpp"
#include "runtime/worker/placement/status_table.hpp"
#include "runtime/worker/rescale/rescalable.hpp"
#include "runtime/worker/state/state_backend.hpp"

#include <troupe/cluster_access.hpp>
#include <troupe/group_member.hpp>
#include <troupe/handler.hpp>

namespace troupe::metadata {
class metadata_image;
}

namespace troupe::worker {

class failed_topic_access;
class restorer;

/// What the actors that run one [[actor]] on one node share. It is constant once an instance runs.
struct placed_settings {
  metadata::actor_definition definition;
  handler_type type;
  std::shared_ptr<const cluster_access> cluster;
  std::shared_ptr<status_table> statuses;
  bool has_own_threads = true;
  std::optional<node_id> node{}; ///< empty in a client's job, which ends as soon as one of its instances does
  supervision_log_ptr log{};
  std::int64_t session_timeout_ms = 10'000;
  std::int64_t stop_timeout_ms = 5'000; ///< for an instance to commit before it is killed
  bool is_local = false;                ///< cluster::work(): all instances run here, so no group divides them
  std::map<std::string, std::string> group_configs{};                  ///< of local workers
  std::shared_ptr<trial_gate> trials = std::make_shared<trial_gate>(); ///< one for each node or job
  std::shared_ptr<const actor_directory> actors{};                     ///< null in a job
  std::shared_ptr<status_table> standby_statuses{};                    ///< likewise
  std::shared_ptr<state_backends> backends{};                          ///< likewise
  std::shared_ptr<troupe::detail::registry_link> schemas{};
  /// An entity or a rescaled actor sends the records of foreign keys through its repartition topic. Set before
  /// instances start.
  bool forwards = false;
  /// NAME-replay, which is then among definition.inputs, before the repartition topic. Set before instances start.
  std::string replay_topic{};
  /// Only for recording the owner of a topic and for surveys of the actors upstream, which need no ACL. Empty in a job.
  std::function<std::shared_ptr<const cluster_access>()> connect_as_node{};
  // The placed actor sets these when it starts.
  std::shared_ptr<store_places> stores{};
  std::shared_ptr<failed_topic_access> failed_topic{};

  /// An actor without inputs needs one in any case: its group owns that partition.
  bool has_changelog() const { return !definition.is_queue() && (!type.is_stateless() || definition.inputs.empty()); }
  int version() const { return has_changelog() ? type.traits().version : 1; }
  bool is_exactly_once() const { return definition.guarantee == metadata::actor_guarantee::exactly_once; }
  bool repartitions() const {
    return type.traits().repartitions && !definition.is_queue() && !definition.inputs.empty();
  }
  /// It is then the last of definition.inputs.
  bool has_repartition_topic() const { return repartitions() || forwards; }
  /// Whether each key has one instance as its home, so that their number changes only by a rescale.
  bool is_keyed() const {
    return forwards || (type.traits().is_keyed() && !definition.is_queue() && !definition.inputs.empty());
  }
  /// Whether its stores may belong to the keys of its partitions, although its keys have no homes. A rescale can give
  /// them some.
  bool has_stores_by_partition() const {
    return has_changelog() && !definition.inputs.empty() && !is_keyed() && may_store_by_key(type.traits());
  }
  /// Whether its partitions are divided into lanes; see runtime/worker/intake/input_lanes.hpp. A job has none, because
  /// nothing tells it whether the other processes that run it can read them.
  bool has_lanes() const { return node.has_value() && is_keyed() && has_repartition_topic(); }
  /// The inputs at whose gaps it stops. It deletes the records of its own topics itself.
  std::set<std::string> gapless_topics() const {
    if (definition.on_gap != metadata::actor_on_gap::stop)
      return {};
    std::set<std::string> topics{definition.inputs.begin(),
                                 definition.inputs.end() - (has_repartition_topic() ? 1 : 0)};
    topics.erase(replay_topic);
    return topics;
  }
  bool blocks_on_disk(std::int32_t instance) const { return has_own_threads && is_on_disk(stores->of(instance)); }
  std::int64_t wall_ms() const { return (cluster->clock ? cluster->clock->wall() : system_clock{}.wall()).value(); }
  bool is_singleton() const { return definition.placement == metadata::actor_placement::singleton; }
};

/// The placed actor gives each instance a copy.
struct instance_settings {
  std::shared_ptr<const placed_settings> actor;
  std::int32_t number = 0;
  client::partition_set partitions;
  topic_id changelog;
  client::group_control member;
  client::group_identity identity;
  std::shared_ptr<instance_history> history;
  topic_id deleted_changelog{};        ///< one that this node saw before the current one; zero: none
  std::shared_ptr<restorer> standby{}; ///< what this node has restored as a standby
  shared_tables tables{};
  std::int32_t homes = 0;                                                   ///< as in call_settings
  std::function<std::shared_ptr<const metadata::metadata_image>()> image{}; ///< the current one
  std::function<void(const std::string& why)> step_aside{};                 ///< lets other nodes take over
  caf::actor_addr parent{};
};

} // namespace troupe::worker
