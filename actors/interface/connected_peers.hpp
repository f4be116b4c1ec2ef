// An actor's view of which nodes are connected, built from the peer_status messages in its mailbox. Each actor keeps
// its own, so that the view is in step with the peer messages that it has handled.
#pragma once

#include "actors/interface/peer_messages.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace troupe {

class connected_peers {
public:
  /// True if the node was connected and is not any more.
  bool update(const peer_status& status) {
    if (!status.connected)
      return connected_.erase(status.node) > 0;
    connected_.insert(status.node);
    incarnations_[status.node] = status.incarnation;
    return false;
  }

  bool empty() const { return connected_.empty(); }
  bool contains(node_id node) const { return connected_.contains(node); }

  /// In ascending order.
  std::vector<node_id> nodes() const { return {connected_.begin(), connected_.end()}; }

  /// The process that is connected, or was last. Nothing if the node has never been connected.
  std::optional<peer_incarnation> last_incarnation(node_id node) const {
    auto found = incarnations_.find(node);
    return found == incarnations_.end() ? std::nullopt : std::optional{found->second};
  }

private:
  std::set<node_id> connected_;
  std::map<node_id, peer_incarnation> incarnations_;
};

} // namespace troupe
