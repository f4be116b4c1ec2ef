// Keeps copies of the metadata in the object store: the last three, and for each topic that has objects and is gone
// from the metadata, the last one that describes it. Those from before a `troupe tier attach` stay.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

/// A snapshot has the defaults of its writer's node file as the configs of this broker. One from below metadata.version
/// 13 has none.
constexpr node_id node_file_defaults{-2};

class snapshot_writer {
public:
  explicit snapshot_writer(const tier_ports& ports) : ports_(ports) {}

  void update(metadata::image_ptr image, const metadata::metadata_delta& delta);
  /// `may_write`: this broker is the one to do it. `may_remove`: no other writer is known.
  void advance(bool may_write, bool may_remove);
  std::int64_t due_ms() const {
    return may_write_ && !awaits_generation() ? pacer_.earliest_ms(write_at_ms_) : INT64_MAX;
  }
  /// Each snapshot has a generation of its own, so the store shows that older metadata have missed it.
  bool awaits_generation() const;
  const std::string& problem() const { return pacer_.problem(); }

private:
  using keys = std::vector<std::string>;

  std::int64_t delay_ms() const;
  void write(const listing& found);
  void read_topics(const keys& snapshots);
  keys obsolete(const keys& snapshots, const std::function<bool(const topic_id&)>& has_objects) const;
  void remove(keys snapshots);

  const tier_ports& ports_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool may_write_ = false;
  bool may_remove_ = false;
  std::int64_t write_at_ms_ = 0;
  bool is_stale_ = false;                               ///< the image has changed since the last one was encoded
  std::map<std::string, std::vector<topic_id>> topics_; ///< of each snapshot
  std::set<std::string> of_earlier_eras_;
  std::uint64_t used_generation_ = 0;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
