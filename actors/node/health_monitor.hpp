// Watches a node's disks and metadata, and makes a sick node step aside: reports it to the controller, hands over the
// quorum leadership and publishes the cause. It does no I/O, so it keeps running while a disk hangs.
#pragma once

#include "actors/controller/controller_access.hpp"
#include "actors/interface/broker_lease.hpp"
#include "actors/interface/disk_wait.hpp"
#include "actors/interface/node_health.hpp"
#include "runtime/directories/directory_board.hpp"
#include "runtime/metrics/registry.hpp"
#include "runtime/monitoring/sickness_detectors.hpp"
#include "runtime/storage/fs/watched_disk.hpp"

#include <deque>

namespace troupe {

/// One data directory. Its state survives a restart of the health_monitor.
struct monitored_disk {
  std::shared_ptr<storage::watched_disk> disk;
  disk_wait_ptr wait;
  monitoring::disk_detector detector{};
  std::atomic<metadata::sickness_cause> cause{}; ///< for the metrics
  /// A failed directory has no replicas to serve, so it does not make the node sick.
  std::function<bool()> is_online = [] { return true; };
  std::size_t index = 0;        ///< its directory number
  std::string journal_volume{}; ///< empty: the journal is in the directory
};

using monitored_disks = std::deque<monitored_disk>;

struct health_monitor_settings {
  node_id self;
  metadata::broker_incarnation incarnation;
  const clock_port* clock = nullptr; ///< outlives the actor
  node_health_ptr health;
  std::shared_ptr<monitored_disks> disks;
  metadata_cache_actor cache;
  controller_actor controller;
  /// Both are null on a node without peers.
  caf::typed_actor<caf::reacts_to<hand_over_quorum>, caf::reacts_to<quorum_subscription>,
                   caf::reacts_to<quorum_question>>
      driver{};
  caf::typed_actor<caf::reacts_to<leader_search>> search{};
  broker_lease_ptr lease = std::make_shared<broker_lease>();
  std::shared_ptr<directory_board> directories{}; ///< may be null if there is one disk
  std::function<void()> check_certificates = [] {};
  std::function<void()> check_producers = [] {};
  std::function<void(const metadata::metadata_image&)> check_options{};                                ///< may be null
  std::function<void(const metadata::metadata_image&, const metadata::broker& own)> check_listeners{}; ///< may be null
  /// Reported whenever the metadata says something else. Nothing without authorizer_enable; node and epoch are not set.
  std::optional<metadata::report_acl_rules> acl_rules{};
};

caf::actor spawn_health_monitor(caf::actor_system& system, health_monitor_settings settings);

void collect_health(const node_health& health, const monitored_disks& disks, metrics::sink& to);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::health_monitor_settings)
