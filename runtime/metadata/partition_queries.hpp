// Questions about the partitions of an image.
#pragma once

#include "runtime/metadata/image.hpp"

#include <functional>
#include <vector>

namespace troupe::metadata {

/// The broker is sick and leaves its work to healthy ones. A slow disk does not count while most brokers are sick:
/// moving their work to the few others would make things worse.
bool steps_aside(const metadata_image& image, const broker& which);
/// Whether its sickness also makes it a poor follower.
bool is_too_sick_to_follow(const metadata_image& image, const broker& which);
/// As steps_aside(), for the replicas in its sick data directories.
bool directories_step_aside(const metadata_image& image, const broker& which);

/// The registered brokers that new replicas may be placed on.
std::size_t undrained_broker_count(const metadata_image& image);

/// The broker may not join the partition's ISR. It may while the ISR is below min.insync.replicas, since a sick replica
/// is better than none.
bool is_too_sick_for_isr(const metadata_image& image, const broker& which, const partition& of);

/// No replica has every committed record, and some have lost only their write cache.
inline bool awaits_longest_log(const partition& which) {
  return which.leader == no_leader && which.isr.empty() && which.elr.empty() && !which.unsynced.empty();
}

/// Partitions whose first replica is in sync and ready, and may lead as the caller sees it, but does not: what
/// elect_leaders can be asked for.
std::vector<named_partition> preferred_leaders_due(
    const metadata_image& image, const std::function<bool(node_id)>& may_lead = [](node_id) { return true; });

/// A reassignment that goes on (KIP-455).
struct reassignment {
  named_partition partition;
  std::vector<node_id> replicas; // all: those that stay, that join and that leave
  std::vector<node_id> adding;
  std::vector<node_id> removing;
};
/// Of the partitions named, or of all; those that are not being reassigned are left out. In the order of
/// topics' names.
std::vector<reassignment> ongoing_reassignments(const metadata_image& image,
                                                const std::optional<std::vector<named_partition>>& of = std::nullopt);

} // namespace troupe::metadata
