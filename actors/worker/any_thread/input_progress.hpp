// Reads how far an actor's inputs reach, and how far its instances have committed. The callbacks run inside `self`.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/intake/rescale_cuts.hpp"
#include "runtime/worker/progress/actor_stages.hpp"

#include <span>

namespace troupe::worker {

/// Of a missing topic, partition 0.
client::partition_set all_partitions_of(const metadata::metadata_image& image, std::span<const std::string> topics);

/// The lane of each input whose records are forwarded; see input_lanes.hpp.
std::int64_t forwarding_lane_of(const placed_settings& actor, std::int32_t homes);

struct end_query {
  client::partition_set partitions;
  bool read_committed = false;
  std::optional<std::int64_t> from_ms{}; ///< instead of the end, the first record from this timestamp on, or -1
};

/// The result lacks the partitions that have not answered. `done` may be called at once.
void list_ends(caf::event_based_actor* self, const cluster_access& cluster, const metadata::metadata_image& image,
               const end_query& query, const std::function<void(const partition_offsets&)>& done);

/// Fails after any error, because a missing commit would look like an instance that has not started. The error is
/// permission_denied if the ACLs hide the group.
void list_commits(caf::event_based_actor* self, const cluster_access& cluster, const std::string& group, bool is_retry,
                  const std::function<void(const result<client::offset_map>&)>& done);

/// A stateless source holds no work. Fails if its instance does not respond.
void ask_source(caf::event_based_actor* self, const cluster_access& cluster, const std::string& actor,
                const std::function<void(const result<pending_work>&)>& done);

} // namespace troupe::worker
