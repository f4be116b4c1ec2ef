// An actor's view of which nodes are connected, built from the peer_status messages in its mailbox. Each actor keeps
// its own, so that the view is in step with the peer messages that it has handled.
#pragma once

#include "actors/interface/peer_messages.hpp"

#include <map>
#include <optional>
#include <vector>

namespace troupe {

class connected_peers {
public:
  /// Peers that share only an older protocol than `protocol_min` count as disconnected.
  explicit connected_peers(std::int16_t protocol_min = peer_protocol::initial) : protocol_min_(protocol_min) {}

  /// True if the node was connected and is not any more.
  bool update(const peer_status& status) {
    if (!status.connected || status.protocol < protocol_min_)
      return protocols_.erase(status.node) > 0;
    protocols_[status.node] = status.protocol;
    incarnations_[status.node] = status.incarnation;
    return false;
  }

  bool empty() const { return protocols_.empty(); }
  bool contains(node_id node) const { return protocols_.contains(node); }

  /// Whether the node is connected and understands the messages of that protocol version.
  bool speaks(node_id node, std::int16_t protocol) const {
    auto found = protocols_.find(node);
    return found != protocols_.end() && found->second >= protocol;
  }

  /// In ascending order.
  std::vector<node_id> nodes() const {
    std::vector<node_id> all;
    for (const auto& entry : protocols_)
      all.push_back(entry.first);
    return all;
  }

  /// The process that is connected, or was last. Nothing if the node has never been connected.
  std::optional<peer_incarnation> last_incarnation(node_id node) const {
    auto found = incarnations_.find(node);
    return found == incarnations_.end() ? std::nullopt : std::optional{found->second};
  }

private:
  std::int16_t protocol_min_;
  std::map<node_id, std::int16_t> protocols_;
  std::map<node_id, peer_incarnation> incarnations_;
};

} // namespace troupe
