// The broker of a node: supervises its subtree (actors/supervision/tree.hpp) and starts it in three steps.
//
//   broker_registration
//   -> registered at a metadata.version that it serves at, and both are on disk
//                                           -> disk, reader_keeper, flusher, data_directory, partition_manager
//   -> the first view with all partitions   -> producer_ids, coordinators, their routers, kafka_listener -> ready
#pragma once

#include "actors/broker/data_directory.hpp"
#include "actors/controller/broker_registration.hpp"
#include "actors/controller/load_reporter.hpp"
#include "actors/controller/raft_messages.hpp"
#include "actors/coordinator/coordinator_host.hpp"
#include "actors/coordinator/transaction/transaction_coordinator.hpp"
#include "actors/kafka/server/kafka_listener.hpp"
#include "actors/mirror/link_environment.hpp"
#include "actors/partition/manager/partition_manager.hpp"
#include "actors/share/share_metrics.hpp"
#include "actors/storage/log_scanner.hpp"
#include "actors/supervision/child_spec.hpp"
#include "actors/tier/tier_manager.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::metrics {
class warning_board;
}

namespace troupe {

/// A node that is ready, to whoever talks to it without a socket.
struct node_access {
  partition_manager_actor partitions;
  view_ptr view;                       ///< every topic of before; `partitions` tells of newer ones
  kafka::session_environment sessions; ///< to host a kafka::session with; `self` is for the host to fill in
  caf::actor native_listener{};        ///< set by the root
};

/// To the parent, once: the broker serves clients.
struct broker_ready {
  node_access access;
};

/// To the parent: the broker is stopping because of a failure that concerns the whole node.
struct broker_failed {
  supervision::restart_policy policy = supervision::restart_policy::exit;
  std::string why;
};

/// Stops the subtree in order. An exit message stops it at once instead.
struct stop_broker {
  bool controlled = false; ///< first move the partition leaderships to other brokers
};

/// Asks for a child of the node or its broker by name ("controller"). The response is null unless it is running.
struct find_child {
  std::string name;
};

using broker_parent =
    caf::typed_actor<caf::reacts_to<broker_ready>, caf::reacts_to<broker_failed>, caf::reacts_to<view_update>>;

using broker_actor = registration_owner::extend<caf::reacts_to<metadata_update>, caf::reacts_to<view_update>,
                                                caf::reacts_to<quorum_leader>, caf::reacts_to<stop_broker>,
                                                caf::replies_to<find_child>::with<caf::strong_actor_ptr>>;

/// The settings of a broker's children. The broker fills in their handles to each other, and calls the functions.
/// Its base is the plan of the first data directory.
struct broker_plan : directory_plan {
  struct listener {
    std::string name;
    kafka::listener_settings settings;
  };

  bool has_peers = false; ///< if so, the parent forwards every quorum_leader
  std::chrono::milliseconds stage_timeout{};
  supervision_log_ptr supervision;
  broker_registration_settings registration;
  std::function<result<void>(const broker_registered&)> store_registration;
  std::function<void(metadata::metadata_level)> store_level;
  /// Applies the dynamic broker configs of an image. The network is null without listeners.
  std::function<void(const metadata::metadata_image&, kafka::client_network*)> apply_configs;
  partition_manager_settings partitions;
  std::shared_ptr<recovered_partitions> recovered;
  coordinator_host_settings coordinators;
  kafka::session_environment sessions;
  std::vector<listener> listeners;
  shard_host_settings transaction_host;
  transaction_coordinator_settings transactions;
  kafka::thread_counts client_threads;
  std::shared_ptr<share_metrics> shares = std::make_shared<share_metrics>();
  std::size_t share_sessions_max = 0;
  log_scanner_settings scanner{};
  load_reporter_settings load_reports;
  std::vector<directory_plan> extra_directories{}; ///< numbers 1 and up on the board in `partitions`
  tier_manager_settings tier{};
  mirror::link_environment links{};
  std::shared_ptr<metrics::warning_board> warnings{};
  std::function<caf::actor()> spawn_spool_writer = {}; ///< null: partitions write to the spool themselves
};

/// For a failed access to the data directory: restart_all if the error may pass, as a full disk does; else exit.
supervision::restart_policy policy_for(const error& storage_error);

broker_actor spawn_broker(caf::actor_system& system, broker_parent parent, broker_plan plan);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::broker_ready)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::broker_failed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::stop_broker)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::find_child)
