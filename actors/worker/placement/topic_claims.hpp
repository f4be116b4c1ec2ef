// Decides whether an actor may use the existing topics that have the names of its changelog and its repartition topic.
// It may if it is the recorded owner, if its commits refer to the topic, or if the topic has never had a record. In the
// last two cases, it becomes the owner where the cluster can record that. Part of a placed actor's state.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/any_thread/topic_references.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::worker {

class topic_claims {
public:
  /// `on_change` is called later, whenever check() may have another result.
  topic_claims(caf::event_based_actor* self, const placed_settings& actor, std::function<void()> on_change)
      : self_(self), actor_(actor), on_change_(std::move(on_change)) {}

  /// Whether the actor may use those of its topics that exist. It is false while that is being found out.
  bool check(const metadata::image_ptr& image);
  /// Likewise for one topic, which the actor does not need in order to start.
  bool check(const metadata::image_ptr& image, metadata::topic_role role) {
    image_ = image;
    return may_use(role);
  }
  /// Why it may not, or errc::none.
  const error& obstacle() const { return obstacle_; }

private:
  bool may_use(metadata::topic_role role);
  metadata::image_ptr node_image() const;
  bool has_running_instance() const;
  void read_owner(const role_topic& topic);
  void read_ends(const role_topic& topic);
  void read_commits(const role_topic& topic, bool has_records);
  void take(const role_topic& topic);
  void accept(const role_topic& topic);
  void retry(const error& why);
  void record_used_topics();

  caf::event_based_actor* self_;
  const placed_settings& actor_;
  std::function<void()> on_change_;
  metadata::image_ptr image_;                       ///< a client's, without configs
  std::map<metadata::topic_role, topic_id> usable_; ///< a topic of the same name with another id is checked again
  error obstacle_;
  int failures_ = 0; ///< in a row
  bool is_checking_ = false;
  bool is_recording_ = false;
};

} // namespace troupe::worker
