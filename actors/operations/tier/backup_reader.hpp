// Reads a cluster's snapshots, heads and batches from the object store, with blocking calls.
#pragma once

#include "actors/operations/tier/backup.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/data_object.hpp"

namespace troupe::operations {

using tier::is_damage;

/// "another history up to offset 199, by writer 7", of the first head that has records; empty if none has.
std::string other_history_text(const history_ends& others);
history_ends history_ends_of(const std::vector<tier::stored_head>& heads);

/// Safe from any thread.
class backup_reader {
public:
  /// Where `writer` has left a head or a snapshot, its newest one counts instead of the newest of all.
  explicit backup_reader(objects::object_store& store, std::optional<metadata::writer_token> writer = {})
      : store_(&store), writer_(writer) {}

  /// Those that have a snapshot.
  result<std::vector<stored_cluster>> clusters() const;
  /// The newest one that is readable. errc::not_found if `accepts` takes none of them.
  result<cluster_snapshot> snapshot(const std::string& cluster,
                                    const std::function<bool(const metadata::metadata_image&)>& accepts = {}) const;
  result<std::vector<tier::writer_marker>> writer_markers(const std::string& cluster) const;
  /// By generation.
  result<std::vector<metadata::store_claim>> claims(const std::string& cluster) const;
  /// The writers that have run side by side, as long as no operator has chosen between them.
  result<std::set<metadata::writer_token>> rivals(const std::string& cluster) const;
  /// Adds the topics that `is_wanted` names, with the folders of their partitions but without states.
  result<backup> find_partitions(cluster_snapshot snapshot,
                                 const std::function<bool(const std::string&)>& is_wanted) const;
  /// Fills in the state and manifest of every partition, or its damage.
  result<void> load_states(backup& into) const;

  /// The one that counts first, and the others from the highest down.
  result<std::vector<std::string>> head_keys(const std::string& folder) const;
  /// An unused one if there is none.
  result<metadata::tier_state> head(const std::string& folder) const;
  result<tier::stored_head> whole_head(const std::string& key) const;
  /// Those in `folder` that are neither of `state` nor of a predecessor, the highest first.
  result<std::vector<tier::stored_head>> other_heads(const std::string& folder,
                                                     const metadata::tier_state& state) const;
  /// Of the manifest and of all that it lists.
  result<std::set<std::string>> listed_keys(const std::string& manifest_key) const;
  /// See tier::load_borrowed_folders().
  result<std::set<std::string>> borrowed_folders(const metadata::tier_state& state,
                                                 const std::string& own_folder) const;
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
  std::optional<metadata::writer_token> writer_;
};

} // namespace troupe::operations
