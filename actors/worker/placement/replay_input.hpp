// Decides whether a placed actor reads NAME-replay, which the first `troupe actor replay` creates. Part of
// topic_setup.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"

namespace troupe::worker {

class replay_input {
public:
  /// `check_again` is called when a later call of is_readable() may have another result.
  replay_input(caf::event_based_actor* self, const placed_settings& actor, std::function<void()> check_again)
      : self_(self), actor_(actor), check_again_(std::move(check_again)) {}

  /// Whether the actor owns the topic and may read it. Nothing while that is being found out. `image` is the actor's
  /// own, which has only the topics that it may describe.
  std::optional<bool> is_readable(const metadata::metadata_image& image);

private:
  void request_permission(const std::string& topic, topic_id id);
  void check_later(std::chrono::milliseconds delay);

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  std::function<void()> check_again_;
  std::optional<topic_id> permitted_; ///< the topic for which a broker has confirmed Read
  bool was_denied_ = false;           ///< by the latest response, or there was none
  bool is_waiting_ = false;           ///< for a response or a timer
};

} // namespace troupe::worker
