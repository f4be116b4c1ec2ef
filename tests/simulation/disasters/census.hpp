// Finds the copies of records: on the disks, as a power cut would leave them, and in the object store.
#pragma once

#include "tests/simulation/cluster/site.hpp"
#include "tests/simulation/disasters/conservation.hpp"

namespace troupe::simulation::cluster {

/// A restored copy of a topic is named "ORIGINAL.SUFFIX".
inline std::string original_of(const std::string& topic) { return topic.substr(0, topic.find('.')); }

class census_taker {
public:
  explicit census_taker(const objects::simulated_bucket& bucket) : bucket_(bucket) {}

  /// Every version of the metadata of every cluster, for the names.
  void learn(const std::string& cluster, const metadata::metadata_image& image);

  /// What these nodes have. It is safe if each of them that `image` names as a replica has it.
  void add_disks(const std::string& cluster, const std::vector<member*>& nodes, const metadata::metadata_image& image,
                 census& into) const;
  void add_set_aside(const std::string& cluster, const std::vector<member*>& nodes, census& into) const;
  /// What the whole heads lead to.
  void add_heads(census& into);
  /// What is committed to the store, and may not have its head yet.
  void add_commits(const std::string& cluster, const metadata::metadata_image& image, census& into);
  std::optional<place> place_of(const topic_partition& which) const;

private:
  void add_objects(const holding& like, const metadata::tier_state& state, census& into);

  const objects::simulated_bucket& bucket_;
  std::map<topic_id, std::string> topics_;
  std::map<std::string, std::string> clusters_;                          ///< by id
  std::map<std::string, std::shared_ptr<const object_records>> objects_; ///< by key
};

} // namespace troupe::simulation::cluster
