// A broker's work in the object store that belongs to no partition.
//
// Every broker leaves a marker there and looks for those of the others, which shows that they all use the same store.
// The unfenced broker with the lowest id also stores copies of the metadata and purges deleted topics.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/tier/tier_ports.hpp"

#include <map>

namespace troupe::tier {

/// The image without what a restore does not need, and without SCRAM verifiers unless `with_users`.
bytes encode_backup_image(const metadata::metadata_image& image, bool with_users);

class cluster_keeper {
public:
  /// `on_purged` is to have the controller forget the topic.
  cluster_keeper(const tier_ports& ports, node_id self, std::function<void(const topic_id&)> on_purged)
      : ports_(ports), self_(self), on_purged_(std::move(on_purged)) {}

  void update(metadata::image_ptr image, const metadata::metadata_delta& delta);
  /// `is_current`: the broker is in touch with the controller, so its image is not outdated.
  void advance(bool is_current);
  std::int64_t due_ms() const;

  /// False once a broker's marker is missing. Then no replica may rely on another broker's uploads.
  bool is_store_shared() const { return strangers_.empty(); }
  /// Whether most live brokers have a marker. Otherwise a commit could name objects that no other broker can read.
  bool may_upload() const { return may_upload_; }
  std::string problem() const;

private:
  using listing = std::vector<objects::listed_object>;

  struct purge {
    std::int64_t due_ms = 0;
    std::optional<std::int64_t> empty_since_ms{}; ///< in every listing
  };

  bool is_in_charge() const;
  std::string marker_of(const metadata::broker& broker) const;
  void write_marker(const std::string& key);
  void check_markers(const listing& markers);
  void write_snapshot(const listing& snapshots);
  void purge_topic(const topic_id& topic, bool removes_restored, const listing& objects);
  void purge_sources(std::vector<std::string> manifests, std::vector<std::string> folders, std::function<void()> done);
  void remove_all(const listing& objects, std::function<void()> done);

  const tier_ports& ports_;
  node_id self_;
  std::function<void(const topic_id&)> on_purged_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool is_current_ = false;
  std::string marker_; ///< the last one written
  std::int64_t markers_at_ms_ = 0;
  std::vector<node_id> strangers_; ///< unfenced brokers without a marker
  bool may_upload_ = false;
  std::int64_t strangers_since_ms_ = 0;
  std::int64_t snapshot_at_ms_ = 0;
  bool is_snapshot_stale_ = false; ///< the image has changed since the last one was encoded
  std::map<topic_id, purge> purges_;
  step_pacer pacer_{ports_};
  step_pacer purge_pacer_{ports_};
};

} // namespace troupe::tier
