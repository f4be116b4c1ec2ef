// Reads how far an actor's inputs reach, and how far its instances have committed. The callbacks run inside `self`.
#pragma once

#include "actors/worker/placed_settings.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/worker/stream_progress.hpp"

#include <span>

namespace troupe::worker {

/// Of a missing topic, partition 0.
client::partition_set all_partitions_of(const metadata::metadata_image& image, std::span<const std::string> topics);

struct end_query {
  client::partition_set partitions;
  bool read_committed = false;
};

/// The result lacks the partitions that have not answered. `done` may be called at once.
void list_ends(caf::event_based_actor* self, const cluster_access& cluster, const metadata::metadata_image& image,
               const end_query& query, const std::function<void(const end_offsets&)>& done);

/// Nothing after any error, because a missing commit would look like an instance that has not started.
void list_commits(caf::event_based_actor* self, const placed_settings& actor, bool is_retry,
                  const std::function<void(const std::optional<client::offset_map>&)>& done);

struct survey_query {
  std::optional<client::partition_set> own{}; ///< empty: a shared survey
  bool finds_transactions = true;             ///< which takes another request
  bool is_retry = false;                      ///< the previous survey has found no commit
};

using survey_ptr = std::shared_ptr<const input_survey>;

/// What cannot be read is unknown in the result. `actor` must live as long as `self`. `done` may be called at once.
void survey_inputs(caf::event_based_actor* self, const placed_settings& actor, const metadata::image_ptr& image,
                   const survey_query& query, const std::function<void(input_survey&)>& done);
bool lacks_commits(const input_survey& survey);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::survey_ptr)
