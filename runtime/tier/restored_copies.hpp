// Finds the objects of a partition that restored copies in the same cluster still list. A deleted copy counts for as
// long as it can be restored.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

/// Whether the manifest of the partition in `folder` may list objects of other folders.
bool may_be_restored(const metadata::tier_state& state, const std::string& folder);

class restored_copies {
public:
  using key_set = std::set<std::string>;

  restored_copies(const tier_ports& ports, topic_partition original, std::string folder)
      : ports_(ports), original_(original), folder_(std::move(folder)) {}

  /// Fails if what a copy lists cannot be known. May call `done` before it returns.
  void load_keys(objects::completion<key_set> done);

private:
  struct search;
  using search_ptr = std::shared_ptr<search>;

  bool may_descend_from_original(const metadata::metadata_image& image, const metadata::topic& topic) const;
  void load_next_deleted(const search_ptr& work);
  void load_next_copy(const search_ptr& work);
  void add_parts(const search_ptr& work, const manifest_ptr& listed, std::size_t index);

  const tier_ports& ports_;
  topic_partition original_;
  std::string folder_;
  key_set unrelated_; ///< the folders of copies whose manifests do not name this one
};

} // namespace troupe::tier
