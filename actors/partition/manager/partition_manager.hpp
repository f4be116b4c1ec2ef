// Runs a partition actor for every partition that has a replica on this node, as the metadata say, and tells listeners
// where they are. Tells its partitions when to keep house.
#pragma once

#include "actors/interface/connected_peers.hpp"
#include "actors/interface/node_health.hpp"
#include "actors/partition/manager/proposal_desk.hpp"
#include "actors/partition/manager/replica_directories.hpp"
#include "actors/partition/partition.hpp"
#include "actors/storage/log_cleaner.hpp"
#include "actors/supervision/latest_value.hpp"
#include "actors/supervision/supervisor.hpp"

#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

namespace troupe {

struct partition_manager_settings {
  partition_environment environment;
  controller_actor controller; ///< null: nobody else has replicas
  make_log_cleaner make_cleaner;
  /// Older images mean nothing: this life of the node was not part of the cluster yet.
  metadata::metadata_version plays_from;
  metadata::topic_defaults defaults;
  std::int64_t retention_check_interval_ms = 5 * 60 * 1000;
  std::shared_ptr<metrics::partition_table> table;
  supervision_log_ptr supervision;
  std::shared_ptr<const node_health> health = std::make_shared<node_health>();
  directory_settings directories{}; ///< `environment` has the actors of the first
};

class partition_manager_state {
public:
  static inline const char* name = "partition_manager";

  explicit partition_manager_state(partition_manager_actor::pointer self) : self_(self) {}

  void start(partition_manager_settings settings, std::shared_ptr<recovered_partitions> recovered);
  void publish_routes_to(supervision::latest_value<broker_view>& routes) { routes_ = &routes; }
  void update(const metadata_update& update);
  void subscribe(const view_subscription& subscription);
  void tick();
  void on_down(const caf::down_msg& down);
  void restart(partition_recalled& message);
  void on_peer(const peer_received& message);
  void on_peer_status(const peer_status& status);
  void on_proposal(const isr_proposed& message);
  void pass_on(compaction_wanted& order);
  void on_directories_changed() { directories_.on_board_changed(); }
  void ask_controller();
  void on_answer(const controller_reply& reply);
  void stop(const caf::error& reason);

private:
  void set_quotas();
  // In features/partition_manager_features.cpp:
  void update_features(const metadata_update& update);
  void tick_features();
  void forget_in_features(const topic_id& topic);
  void add_feature_options(const metadata::topic& topic, metadata::topic_options& options) const;
  /// Returns whether `suspends_retention_` has changed.
  bool review_retention();
  void report_logs_later();
  void report_logs();
  void find_cached_topics(const metadata_update& update, bool everything);
  void store_cached_topics();

  bool any_disk_is_full() const;
  void take_whole_image(const metadata::metadata_image& image, const metadata::metadata_image* before);
  void take_topic(const metadata::topic& topic, bool options_changed, const std::vector<partition_id>* only = nullptr);
  void tell_former_replica(const metadata::topic& topic, partition_id id, const metadata::partition& state);
  metadata::topic_options options_of(const metadata::topic& topic) const;
  partition_internal launch(const metadata::topic& topic, partition_id partition, const metadata::partition& state);
  partition_role role_of(const metadata::partition& state) const;
  void tell_roles(const std::vector<node_id>& brokers);
  void refuse(node_id to, const replication::replica_fetch& fetch);
  bool may_run(const topic_partition& name);
  void refresh(const std::set<topic_partition>& names);
  replica_directories::manager_calls calls_for_directories();
  void remove_topic(const metadata::topic& topic);
  void remove_leftovers();
  void on_cleaner_failure(const std::string& why);
  void supervise(const metadata::topic& topic, partition_id id, const partition_internal& child);
  void route(const topic_partition& name, const partition_internal& to);
  void publish();

  partition_manager_actor::pointer self_;
  partition_manager_settings settings_;
  std::shared_ptr<recovered_partitions> recovered_;
  /// The partitions of a deleted topic, whose files are removed once all of their actors have ended: nothing that
  /// these sent to the disk is still on its way then.
  struct departure {
    replica_directories::removals gone;
    std::size_t running = 0;
  };

  std::map<topic_partition, partition_internal> children_; ///< an empty handle: it died and is being brought back
  std::map<topic_partition, supervision::child_id> child_ids_;
  supervision::supervisor supervisor_{self_, name};
  replica_directories directories_{self_, supervisor_};
  std::unordered_map<caf::actor_id, std::shared_ptr<departure>> leaving_;
  std::shared_ptr<const broker_view> view_ = std::make_shared<broker_view>();
  broker_view next_;
  supervision::latest_value<broker_view>* routes_ = nullptr;
  std::vector<view_subscriber> subscribers_;
  std::int64_t last_expiry_ns_ = 0;
  bool plays_ = false;              ///< an image that counts has come
  std::set<topic_id> cached_;       ///< the topics that use write caching
  bool is_caching_blocked_ = false; ///< they could not be stored
  bool is_log_report_due_ = false;
  bool suspends_retention_ = false;
  connected_peers connected_;
  proposal_desk proposals_;
  log_cleaner_actor cleaner_; ///< null: there was nothing to compact yet
};

/// Partitions that die are brought back through recovery; if that fails, the manager ends with an error.
partition_manager_actor::behavior_type
partition_manager(partition_manager_actor::stateful_pointer<partition_manager_state> self,
                  partition_manager_settings settings, std::shared_ptr<recovered_partitions> recovered);

/// The same as a routing_actor: replica fetches and their responses go from the peer link straight to the partition.
partition_manager_actor spawn_partition_manager(caf::actor_system& system, partition_manager_settings settings,
                                                std::shared_ptr<recovered_partitions> recovered);

} // namespace troupe
