// Raises the replication factor of internal topics that were created while the cluster had too few brokers.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/image.hpp"

#include <map>
#include <string>

namespace troupe::metadata {

/// The configured replication factor of each internal topic, by name.
using internal_topic_factors = std::map<std::string, std::int32_t>;

/// The reassignments to start now. They only add followers, and none on a topic's `excluded_brokers`.
alter_reassignments internal_topic_growth_due(const metadata_image& image, const internal_topic_factors& factors);

} // namespace troupe::metadata
