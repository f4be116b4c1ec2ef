// Creates or adopts NAME-failed, which takes the late, skipped and cancelled records of an actor without a dead-letter
// topic. Part of a placed actor's state.
#pragma once

#include "actors/worker/any_thread/failed_topic_access.hpp"
#include "actors/worker/placement/topic_claims.hpp"

namespace troupe::worker {

class failed_topic {
public:
  /// `self` calls open() for each caf::open_atom.
  failed_topic(caf::event_based_actor* self, const placed_settings& actor);

  const std::shared_ptr<failed_topic_access>& access() const { return access_; }
  /// `image` has the actor's changelog, or else its first input, whose number of replicas the topic gets.
  void open(const metadata::metadata_image& image);

private:
  /// False if the node does not know a topic of that name.
  bool claim();

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  std::shared_ptr<failed_topic_access> access_;
  topic_claims claims_{self_, actor_, [this] { claim(); }};
};

} // namespace troupe::worker
