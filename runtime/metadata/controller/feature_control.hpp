// Decides feature levels from what the nodes announced in their handshakes with this one.
//
// A level needs the support of every voter, every registered broker and every connected node. A node that is down
// counts with what it announced last. The lowest served level is the exception: see migration_records().
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/features.hpp"
#include "runtime/metadata/image.hpp"

#include <set>

namespace troupe::metadata {

/// Whether the cluster exists, and its metadata.version is below the lowest that this release serves at.
bool awaits_migration(const metadata_image& image);

/// The records that raise metadata.version to the lowest served level, if the cluster awaits that. An absent node does
/// not hold this back: only releases that support the level can complete a handshake with this one.
std::vector<record> migration_records(const metadata_image& image, timestamp_ms now);

class feature_control {
public:
  explicit feature_control(node_id self) { connected(self, supported_features()); }

  void connected(node_id node, feature_ranges supported);
  void disconnected(node_id node) { connected_.erase(node); }
  void set_voters(std::vector<node_id> voters) { voters_ = std::move(voters); }

  /// The records that start a new cluster at the highest levels that all its nodes support.
  std::vector<record> bootstrap(const metadata_image& image) const;
  /// The records for all updates, or invalid_argument for the first that is refused.
  result<std::vector<record>> update(const metadata_image& image, const std::vector<feature_update>& updates) const;

private:
  std::optional<std::string> objection_to(const metadata_image& image, const feature_update& update) const;

  std::map<node_id, feature_ranges> announced_;
  std::set<node_id> connected_;
  std::vector<node_id> voters_;
};

} // namespace troupe::metadata
