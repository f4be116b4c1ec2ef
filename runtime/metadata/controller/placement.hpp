// Where the replicas of new partitions go: leaders are spread over the brokers, and the replicas of a
// partition evenly over the racks.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/metadata/image.hpp"
#include <troupe/error.hpp>

#include <vector>

namespace troupe::metadata {

/// The replicas of each of `partitions` new partitions, the preferred leader first.
/// Leaders are brokers that serve, and sick ones only if all are. Sick, fenced or stopping brokers become followers
/// only if too few others exist, and drained or cordoned ones never. Error invalid_replication_factor: too few brokers
/// are registered, or none serves.
result<std::vector<std::vector<node_id>>> place(const metadata_image& image, std::int32_t partitions,
                                                std::int32_t replication_factor, random_source& random);

/// For an assignment that adds a replica to a drained broker.
error drained_error(node_id node);
/// The same for any broker that is_closed().
error closed_error(const broker& which);

/// `replicas` followed by more, up to `replication_factor`, from `candidates` (registered brokers), on the racks
/// that have the fewest. Consecutive values of `turn` spread the additions over the candidates.
std::vector<node_id> add_replicas(const metadata_image& image, const std::vector<node_id>& replicas,
                                  const std::vector<node_id>& candidates, std::size_t replication_factor,
                                  std::size_t turn);

} // namespace troupe::metadata
