// Raises the replication factor of internal topics that were created while the cluster had too few brokers.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/image.hpp"

#include <map>
#include <string>

namespace troupe::metadata {

/// The configured replication factor of each internal topic, by name.
using internal_topic_factors = std::map<std::string, std::int32_t>;

class internal_topic_growth {
public:
  explicit internal_topic_growth(internal_topic_factors factors) : factors_(std::move(factors)) {}

  /// To be called with every change. After an operator has removed replicas of a topic, it grows only onto
  /// brokers that register later: otherwise a broker could never be drained.
  void observe(const metadata_image& before, const metadata_image& after);

  /// The reassignments to start now. They only add followers.
  alter_reassignments due(const metadata_image& image) const;

private:
  std::vector<node_id> candidates_for(const topic& t, const metadata_image& image) const;

  internal_topic_factors factors_;
  std::map<topic_id, broker_epoch> shrunk_at_; // the newest registration when replicas were last removed
};

} // namespace troupe::metadata
