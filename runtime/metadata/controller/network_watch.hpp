// Which nodes are connected with each other, and which broker must step aside where two that are alive are not. Nothing
// of this is in the metadata log but the outcome. Time is a monotonic clock's, in milliseconds.
//
// A connection is broken in both directions or in none, because a node closes one on which it receives nothing.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/controller/broker_watch.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace troupe::metadata {

class network_watch {
public:
  explicit network_watch(node_id self) : self_(self), peers_{{self, {}}} {}

  /// A connection of this node came or went.
  void set_connected(node_id node, bool connected);
  void set_voters(std::vector<node_id> voters) { voters_ = std::move(voters); }
  void take(const report_connections& report);
  /// This node leads the quorum from now on.
  void arm();

  bool is_connected(node_id node) const { return node == self_ || reaches(self_, node); }

  /// Call it several times a second. Returns the reports that make brokers sick or healthy again.
  std::vector<report_sickness> review(const metadata_image& image, const broker_watch& sessions, std::int64_t now_ms);
  /// Whether the connection between two brokers is down, and it is still open which of them steps aside.
  bool is_undecided(const metadata_image& image, node_id one, node_id other) const;

  /// Whether the broker is connected with a voter that would be a better active controller.
  bool has_better_controller(const metadata_image& image, node_id broker) const;
  /// Call it several times a second. Returns the voter to hand the quorum over to, once it has been better for a while.
  std::optional<node_id> successor_due(const metadata_image& image, std::int64_t now_ms);

private:
  using connection = std::pair<node_id, node_id>; ///< the lower id first
  using connection_times = std::map<connection, std::int64_t>;
  /// Of a broker that is or was blamed.
  struct blame {
    std::optional<std::int64_t> reported_ms;
    std::optional<std::int64_t> clear_since_ms;
    std::optional<std::int64_t> recovered_ms;
    std::int64_t probation_ms = 0;
  };

  bool reaches(node_id from, node_id to) const;
  bool misses(node_id from, node_id to) const;
  void find_broken(const metadata_image& image, std::int64_t now_ms);
  std::set<node_id> culprits(const metadata_image& image) const;
  std::optional<sickness> confirmed_fault(const broker& of, const broker_watch& sessions, std::int64_t now_ms) const;
  std::optional<report_sickness> on_fault(const broker& of, sickness what, std::int64_t now_ms);
  std::optional<report_sickness> on_clear(const broker& of, std::int64_t now_ms);
  std::optional<node_id> better_controller(const metadata_image& image) const;

  node_id self_;
  std::map<node_id, std::set<node_id>> peers_; ///< of this node, and as its connected peers have reported theirs
  std::vector<node_id> voters_;
  connection_times broken_;                 ///< between unfenced brokers: since when
  std::map<node_id, std::int64_t> cut_off_; ///< fenced brokers that only other nodes reach: since when
  std::map<node_id, blame> blames_;
  std::optional<std::int64_t> hand_over_ms_; ///< while there is a better controller
  std::optional<std::int64_t> handed_over_ms_;
};

} // namespace troupe::metadata
