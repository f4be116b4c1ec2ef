// Removes the objects of deleted topics: after remote_deletion_delay_ms, and once no restored copy borrows from them.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

class topic_purge {
public:
  /// `on_purged` is to have the controller forget the topic.
  topic_purge(const tier_ports& ports, std::function<void(const topic_id&)> on_purged)
      : ports_(ports), on_purged_(std::move(on_purged)) {}

  void update(metadata::image_ptr image, const metadata::metadata_delta& delta);
  /// `may_remove`: this broker is the one to do it, and no other writer is known.
  void advance(bool may_remove);
  std::int64_t due_ms() const;
  const std::string& problem() const { return pacer_.problem(); }

private:
  struct deleted_topic {
    std::int64_t due_ms = 0;
    std::int64_t found_ms = 0;              ///< when this broker has learned of the deletion, by the monotonic clock
    timestamp_ms deleted_at = no_timestamp; ///< if this broker has seen it happen
    bool has_stored_time = false;           ///< the store needs no further note of when it was deleted
    std::optional<std::int64_t> empty_since_ms{}; ///< in every listing
  };
  /// The purge of one topic. It ends with the step that fails.
  struct job;
  using job_ptr = std::shared_ptr<job>;

  void judge(const job_ptr& work);
  bool await_expiry(const job_ptr& work, deleted_topic& topic);
  void find_owned_source(const job_ptr& work);
  void add_sources(const job_ptr& work);
  void remove_all(const job_ptr& work);
  bool may_remove_from(const std::string& folder) const;
  void remove(std::vector<std::string> keys, std::function<void()> done);

  const tier_ports& ports_;
  std::function<void(const topic_id&)> on_purged_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool may_remove_ = false;
  std::map<topic_id, deleted_topic> topics_;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
