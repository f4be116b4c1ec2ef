// What the actors of cluster links need of their broker.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/remote/link.hpp"
#include "actors/supervision/supervision_log.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metadata/security_types.hpp"

namespace troupe::mirror {

class link_board;

struct link_environment {
  node_id self;
  const clock_port* clock = nullptr;
  controller_actor controller{};
  view_source views{};
  caf::actor native_listener{};
  metadata::topic_defaults defaults{};
  std::string config_directory{};
  remote::link_factory open_source{};
  std::int64_t memory_bytes = 0; ///< for the fetch responses of one link
  std::shared_ptr<link_board> board{};
  supervision_log_ptr supervision{};
  /// Called for each ACL that a link has added or removed. May be null.
  std::function<void(const std::string& link, const metadata::acl_binding&, bool is_added)> audit_acl{};
  std::int64_t offset_metadata_max_bytes = INT64_MAX;
};

/// Supervises the broker's link actors. It implements controller_actor for metadata::alter_link, which it passes on to
/// the controller once it has logged in to a new source.
caf::actor spawn_link_manager(caf::actor_system& system, link_environment environment);
/// Copies the link's partitions that this broker leads.
caf::actor spawn_link_fetcher(caf::actor_system& system, link_environment environment, std::string link);
/// Syncs the link's topics, configs, groups and ACLs, and completes promotions.
caf::actor spawn_link_coordinator(caf::actor_system& system, link_environment environment, std::string link);

} // namespace troupe::mirror
