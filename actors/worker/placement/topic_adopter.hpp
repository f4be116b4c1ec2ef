// Records the owner of each topic that an actor's commits refer to, once metadata.version allows it. That covers what
// an older release has left: after an upgrade, a restore or a link's failover, and whether or not the actor runs.
#pragma once

#include "actors/worker/any_thread/topic_references.hpp"
#include "runtime/metadata/image.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe::worker {

/// Calls `done` in `self`, with whether the cluster has stored the owner.
void record_owner(caf::event_based_actor* self, const std::shared_ptr<const cluster_access>& cluster,
                  const std::string& actor, metadata::topic_role role, const std::function<void(bool)>& done);

class topic_adopter {
public:
  /// `connect` connects as the node, because an actor's principal may not alter configs.
  topic_adopter(caf::event_based_actor* self, std::function<std::shared_ptr<const cluster_access>()> connect)
      : self_(self), connect_(std::move(connect)) {}

  void follow(metadata::image_ptr image, const metadata::metadata_delta& delta);

private:
  void sweep_after(std::chrono::milliseconds delay);
  void sweep();
  std::vector<role_topic> unowned_topics(const std::string& actor, const metadata::actor_configs& configs) const;
  void adopt(const std::string& actor, const std::vector<role_topic>& topics);

  caf::event_based_actor* self_;
  std::function<std::shared_ptr<const cluster_access>()> connect_;
  std::shared_ptr<const cluster_access> cluster_; ///< only while there are topics to check
  metadata::image_ptr image_;
  /// The delay of the scheduled sweep. Replacing it cancels that sweep.
  std::shared_ptr<std::chrono::milliseconds> scheduled_;
};

} // namespace troupe::worker
