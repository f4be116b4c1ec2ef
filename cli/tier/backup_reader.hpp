// Reads a cluster's snapshots, heads and batches from the object store, with blocking calls.
#pragma once

#include "cli/tier/backup.hpp"
#include "runtime/object_store/object_store.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/tier/data_object.hpp"

namespace troupe::command {

/// Whether an object is missing or corrupt, as opposed to the store being unavailable.
inline bool is_damage(const error& why) { return why == errc::not_found || why == errc::corrupt; }

/// Safe from any thread.
class backup_reader {
public:
  explicit backup_reader(objects::object_store& store) : store_(&store) {}

  /// Those that have a snapshot.
  result<std::vector<stored_cluster>> clusters() const;
  /// The newest one that is readable.
  result<cluster_snapshot> snapshot(const std::string& cluster) const;
  /// Adds the topics that `is_wanted` names, with the folders of their partitions but without states.
  result<backup> find_partitions(cluster_snapshot snapshot,
                                 const std::function<bool(const std::string&)>& is_wanted) const;
  /// Fills in the state and manifest of every partition, or its damage.
  result<void> load_states(backup& into) const;

  result<metadata::tier_state> head(const std::string& folder) const;
  result<tier::manifest> manifest(const std::string& key) const;
  result<tier::part_list> page(const tier::manifest& of, const tier::part& entry) const;
  result<tier::footer> footer(const std::string& key, const tier::part& object) const;
  /// Verified against its checksum.
  result<bytes> block(const std::string& key, const tier::block& which) const;

  using batch_visitor = std::function<result<void>(const record::batch_view&)>;
  /// Visits the data batches in [from, end) that were not aborted, and holds one block at a time.
  result<void> for_each_committed(const stored_partition& partition, offset from, offset end,
                                  const batch_visitor& visit) const;

private:
  result<void> load_state(stored_partition& into) const;
  result<void> visit_object(const std::string& key, const tier::part& object, offset from, offset end,
                            const batch_visitor& visit) const;

  objects::object_store* store_;
};

} // namespace troupe::command
