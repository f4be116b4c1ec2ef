// The retention of a topic once the cluster has taken the store's history: where the two differ, the longer one
// applies. No retention runs while the cluster is detached, so the order of the changes does not matter. No I/O.
#pragma once

#include "runtime/metadata/image.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

struct attached_topic {
  const std::string& name;
  const std::vector<admin_client::config_entry>& configs; ///< on the disks, as DescribeConfigs has them
  const metadata::topic* stored;                          ///< null: the store's history does not have it
};

struct attached_defaults {
  const metadata::metadata_image& store;
  /// The store's configs for all brokers that the cluster gains, by their names as topic configs.
  metadata::config_overrides gained{};
};

/// `wanted` has the configs that the topic would set afterwards. Adds those without which it would lose its cleanup
/// policy, or keep records for less long than in one of the histories, and returns a note for each.
std::vector<std::string> keep_longer_retention(const attached_topic& topic, const attached_defaults& defaults,
                                               metadata::config_overrides& wanted);

} // namespace troupe::operations
