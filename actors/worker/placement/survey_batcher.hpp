// Lets the instances of a node share their surveys. Each gets one that has begun after its request. Part of a placed
// actor's state.
#pragma once

#include "actors/worker/any_thread/surveys.hpp"

namespace troupe::worker {

class survey_batcher {
public:
  survey_batcher(caf::event_based_actor* self, const placed_settings& actor) : self_(self), actor_(actor) {}

  void follow(metadata::image_ptr image) { image_ = std::move(image); }

  /// For the sender of the current message.
  void request(const survey_query& query);

private:
  void start_next();

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::shared_ptr<const cluster_access> as_node_; ///< opened for the first actor upstream
  survey_query next_;
  std::vector<caf::actor> waiting_;
  bool is_busy_ = false;
};

} // namespace troupe::worker
