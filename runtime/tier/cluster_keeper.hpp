// A broker's work in the object store that belongs to no partition.
//
// Every broker leaves a marker there and looks for those of the others, which shows that they all use the same store.
// The unfenced broker with the lowest id also claims the store, stores copies of the metadata, records what restored
// topics borrow, and purges deleted topics.
#pragma once

#include "runtime/tier/borrowing_survey.hpp"
#include "runtime/tier/ownership_watch.hpp"
#include "runtime/tier/snapshot_writer.hpp"
#include "runtime/tier/topic_purge.hpp"

namespace troupe::tier {

class cluster_keeper {
public:
  /// `on_purged` is to have the controller forget the topic.
  cluster_keeper(const tier_ports& ports, node_id self, std::function<void(const topic_id&)> on_purged)
      : ports_(ports), self_(self), purge_(ports, std::move(on_purged)) {}

  void update(metadata::image_ptr image, const metadata::metadata_delta& delta);
  /// `is_current`: the broker is in touch with the controller, so its image is not outdated.
  void advance(bool is_current);
  std::int64_t due_ms() const;

  /// False once a broker's marker is missing. Then no replica may rely on another broker's uploads.
  bool is_store_shared() const { return strangers_.empty(); }
  /// Whether most live brokers have a marker. Otherwise a commit could name objects that no other broker can read.
  bool may_upload() const { return may_upload_; }
  /// On the monotonic clock.
  std::int64_t may_remove_until_ms() const { return image_->owns_store() ? ownership_.may_remove_until_ms() : 0; }
  std::optional<metadata::report_store> take_report() { return ownership_.take_report(); }
  std::optional<metadata::commit_borrowings> take_borrowings() { return survey_.take_commit(); }
  std::string problem() const;

private:
  bool is_in_charge() const;
  bool may_remove() const { return ports_.now_ms() < may_remove_until_ms(); }
  std::string removal_problem() const;
  std::string marker_of(const metadata::broker& broker) const;
  void write_marker(const std::string& key);
  void check_markers(const listing& markers);

  const tier_ports& ports_;
  node_id self_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool is_current_ = false;
  bool was_claim_missing_ = false;

  std::string marker_; ///< the last one written
  std::int64_t markers_at_ms_ = 0;
  bool has_checked_markers_ = false;
  std::vector<node_id> strangers_; ///< unfenced brokers without a marker
  bool may_upload_ = false;
  std::int64_t strangers_since_ms_ = 0;
  step_pacer pacer_{ports_};

  ownership_watch ownership_{ports_};
  snapshot_writer snapshots_{ports_};
  borrowing_survey survey_{ports_};
  topic_purge purge_;
};

} // namespace troupe::tier
