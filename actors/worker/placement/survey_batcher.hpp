// Lets the instances of a node share their surveys. Each gets one that has begun after its request. Part of a placed
// actor's state.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/worker/any_thread/surveys.hpp"

namespace troupe::worker {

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
