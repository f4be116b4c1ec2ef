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
};

using survey_ptr = std::shared_ptr<const input_survey>;

/// Of each input; see input_lanes.hpp.
std::int64_t forwarding_lane_of(const placed_settings& actor, std::int32_t homes);

/// What cannot be read is unknown in the result. `actor` must live as long as `self`. `done` may be called at once.
void take_survey(caf::event_based_actor* self, const placed_settings& actor, metadata::image_ptr image,
                 survey_query query, std::function<void(const survey_ptr&)> done);

/// Lets the instances of a node share their surveys. Each gets one that has begun after its request.
class survey_batcher {
public:
  survey_batcher(caf::event_based_actor* self, const placed_settings& actor) : self_(self), actor_(actor) {}

  /// `self` is a view_subscriber, whose subscription this extends to the topics of the actors upstream.
  void follow(view_ptr view);

  /// For the sender of the current message.
  void request(const survey_query& query);

private:
  void start_next();

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  view_ptr view_ = std::make_shared<broker_view>();
  topic_scope subscribed_ = topic_scope::none();
  survey_query next_;
  std::vector<caf::actor> waiting_;
  bool is_busy_ = false;
};

} // namespace troupe::worker

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::survey_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::worker::survey_ptr)
