// Takes the surveys of stream_progress.hpp. The callbacks run inside `self`.
#pragma once

#include "actors/worker/any_thread/input_progress.hpp"
#include "runtime/worker/progress/stream_progress.hpp"

namespace troupe::worker {

/// Also a message from an instance to its placed actor, which sends it a survey_ptr.
struct survey_query {
  std::optional<client::partition_set> own{}; ///< empty: a shared survey
  bool has_upstream = false;
  bool finds_transactions = false;            ///< which takes another request
  bool is_retry = false;                      ///< the previous survey could not read a group's commits
  std::shared_ptr<const actor_graph> graph{}; ///< with has_upstream; set by the survey_batcher
  /// The node's own connection, if there are actors upstream. No ACL may keep an actor from waiting for them.
  std::shared_ptr<const cluster_access> as_node{};
};

using survey_ptr = std::shared_ptr<const input_survey>;

/// What cannot be read is unknown in the result. `actor` must live as long as `self`. `done` may be called at once.
void take_survey(caf::event_based_actor* self, const placed_settings& actor, metadata::image_ptr image,
                 survey_query query, std::function<void(const survey_ptr&)> done);

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::survey_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::survey_ptr)
