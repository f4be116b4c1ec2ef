// A node's part in raising metadata.version to the lowest level that it serves at.
//
// A controller of this release raises the level when it becomes active. One of the previous release does not, so a node
// that finds the level too low asks for it.
#pragma once

#include "actors/node/node_wiring.hpp"

namespace troupe {

class migration_watch {
public:
  migration_watch(controller_actor controller, controller_client owner)
      : controller_(std::move(controller)), owner_(std::move(owner)) {}

  /// Call it regularly. Sends a request if the level is too low and none is in flight. The owner gets the reply.
  void check(const metadata::metadata_image& image);
  /// Why the active controller refuses to raise the level; empty if it has not refused.
  std::string on_reply(const controller_reply& reply, const metadata::metadata_image& image);

private:
  controller_actor controller_;
  controller_client owner_;
  bool is_in_flight_ = false;
};

/// Says why the node does not serve yet, if its data directory was last used below the lowest level.
void log_awaited_migration(const node_parts& parts);

} // namespace troupe
