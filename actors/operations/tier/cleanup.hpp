// Finds the objects in a cluster's folder that it does not use and will never remove by itself.
#pragma once

#include "actors/operations/tier/live_store.hpp"
#include "runtime/tier/catalog.hpp"

namespace troupe::operations {

struct cleanup_item {
  std::string label; ///< a partition, a topic or the writers
  std::string what;
  tier::listing objects{}; ///< heads first
};

struct cleanup_plan {
  std::vector<cleanup_item> items{};
  std::vector<std::string> refusals{};
};

/// Only in the folders of `topics`, if there are any. A topic that was created after `cluster` was described looks
/// unknown, so only what two plans in a row have may be removed.
result<cleanup_plan> plan_cleanup(objects::object_store& store, const live_store& cluster,
                                  const std::vector<std::string>& topics);

} // namespace troupe::operations
