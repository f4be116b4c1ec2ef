// Fast failover: removes a node from the actors' groups as soon as their coordinator has no link to it, instead of
// after the session timeout. Only the coordinator's node decides, so the two sides of a broken link cannot evict each
// other. A wrong eviction costs a rebalance and is safe, because commits are fenced.
#pragma once

#include "actors/interface/connected_peers.hpp"
#include <troupe/cluster_access.hpp>

#include <set>

namespace troupe::wire {
struct describe_groups_response;
}

namespace troupe::worker {

class member_evictor {
public:
  /// `connected` is kept up to date by the owner.
  member_evictor(caf::event_based_actor* self, node_id here, const connected_peers& connected,
                 std::shared_ptr<const cluster_access> cluster)
      : self_(self), here_(here), connected_(connected), cluster_(std::move(cluster)) {}

  /// Call it when a link is lost or a coordinator may have moved. It checks repeatedly for a short time.
  void check(std::vector<std::string> groups);

private:
  void describe();
  void evict(const wire::describe_groups_response& described);

  caf::event_based_actor* self_;
  node_id here_;
  const connected_peers& connected_;
  std::shared_ptr<const cluster_access> cluster_;
  std::vector<std::string> groups_;
  int rounds_left_ = 0;
};

} // namespace troupe::worker
