// Creates and checks the topics of an actor, and reports what keeps its instances from starting. Part of a placed
// actor's state.
#pragma once

#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/placement/replay_input.hpp"
#include "actors/worker/placement/table_loaders.hpp"
#include "actors/worker/placement/topic_claims.hpp"

namespace troupe::worker {

class topic_setup {
public:
  struct owner {
    std::function<void()> checked; ///< after each check, including the retries
    std::function<void(const error&)> fail;
    std::function<bool()> has_joined;
    std::function<bool()> is_finishing;
  };

  /// Until the topics are complete for the first time, it may add the repartition and replay topics to `actor`.
  topic_setup(caf::event_based_actor* self, placed_settings& actor, table_loaders& tables, owner callbacks)
      : self_(self), actor_(actor), tables_(tables), owner_(std::move(callbacks)) {}

  /// Checks the topics against new metadata.
  void follow(metadata::image_ptr image);
  void check();

  /// Whether all topics exist with the partitions and the configuration that the actor needs.
  bool are_complete() const { return has_topics_; }
  /// Whether the tables are loaded as well.
  bool can_start() const;
  bool needs_rescale() const { return must_rescale_; }
  /// As in call_settings.
  std::int32_t homes() const;
  /// Zero if there is no changelog.
  topic_id changelog_id() const;
  /// The last changelog that this node has seen disappear, or zero.
  topic_id deleted_changelog() const { return deleted_changelog_; }

private:
  bool may_forward() const;
  void adopt_repartition_topic();
  void grow_unless_it_has_state(const changelog_shape& shape);
  bool follow_replay_topic();
  void create_topic(changelog_shape shape);
  void check_configs();
  void show_obstacle(const error& what);
  void time_obstacles(bool is_obstructed);

  caf::event_based_actor* self_;
  placed_settings& actor_;
  table_loaders& tables_;
  owner owner_;
  replay_input replays_{self_, actor_, [this] { check(); }};
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  topic_claims claims_{self_, actor_, [this] { check(); }};
  status_entry obstacle_;
  /// Exists while one obstacle follows another, and says whether they have lasted long enough to be a problem.
  std::shared_ptr<bool> is_lasting_;
  std::optional<topic_id> configured_for_; ///< the changelog with which require_configs() has succeeded
  topic_id deleted_changelog_;
  /// The last changelog of an actor without homes that was examined before growing it, and whether it had records.
  std::optional<std::pair<topic_id, bool>> examined_changelog_;
  int unseen_creations_ = 0; ///< that have succeeded since the topics were last complete
  bool has_topics_ = false;
  bool has_shared_settings_ = false; ///< other threads may read `actor_`
  bool must_rescale_ = false;
  bool is_configuring_ = false;
  bool is_creating_ = false;
  bool is_examining_ = false;
};

} // namespace troupe::worker
