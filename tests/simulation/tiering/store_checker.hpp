// What must hold in the bucket. No object changes, and no deposed leader commits one. At every moment, both the
// committed state and the highest head of a partition lead only to objects that exist, and those have the records that
// clients know.
#pragma once

#include "runtime/metadata/image.hpp"
#include "tests/simulation/history.hpp"
#include "tests/simulation/tiering/stored_records.hpp"

#include <set>

namespace troupe::simulation::cluster {

struct references {
  std::set<std::string> keys;
  std::vector<std::pair<std::string, tier::part>> data; ///< with their keys
  bool is_whole = true;
};
/// The objects that a state leads to. Fails unless they all exist, but `skips_missing` accepts lost pages and data.
result<references> references_of(const std::map<std::string, bytes>& objects, const metadata::tier_state& state,
                                 bool skips_missing = false);

class store_checker {
public:
  using bucket_objects = std::map<std::string, bytes>;

  store_checker(history& report, const bucket_objects& objects) : report_(report), objects_(objects) {}

  /// The newest committed metadata.
  void learn(const metadata::image_ptr& image);
  /// After a disaster and the first learn(): begins with the heads of the committed states, and leaves the rest alone.
  void inherit();
  void before_put(const std::string& key, const bytes& content);
  void before_remove(const std::string& key);

  /// Compares all that a head has ever led to with the partition's records, now that their outcomes are known.
  void check_records(const topic_partition& partition, const known_log& known);
  /// The objects that nothing refers to.
  std::set<std::string> unreferenced() const;
  /// Whether only `troupe tier clean` has to remove this orphan, because another history may have committed it.
  bool may_stay(const std::string& key) const;
  /// A partition whose highest head does not have the content of its committed state; empty if there is none.
  /// A start that was raised after `due_starts` were taken may still wait for the next upload.
  std::string first_stale_head(const std::map<std::string, offset>& due_starts = {}) const;
  /// By folder.
  std::map<std::string, offset> committed_starts() const;
  bool is_deleted(const std::string& key) const;
  /// Whether a head of the cluster that a disaster has ended arrived after inherit().
  bool has_late_head() const { return has_late_head_; }
  /// The head of a deleted copy that borrows from this object's folder, or else the object itself.
  std::string holder_of(const std::string& key) const;
  /// Whether the current leader wrote it for a commit that it can still make.
  bool may_be_committed(const std::string& key) const;

private:
  struct partition_objects {
    bool is_compacted = false; ///< at any time
    leader_epoch epoch;
    metadata::tier_state committed;
    std::set<std::string> of_committed;
    std::string head;
    metadata::tier_state head_state;
    std::set<std::string> of_head;
    std::vector<stored_range> ranges;
  };

  /// A copy is owed its own objects, and what its original still listed when it was restored, for as long as it lists
  /// that itself.
  void follow_copies(const std::map<std::string, metadata::tier_state>& states);
  /// Those from before inherit() that equal the last commit, so that no leader needs to write another.
  void follow_inherited_heads(const std::string& folder);
  result<void> follow_head(partition_objects& partition, const std::string& key, std::string_view content);
  bool is_own(const std::string& key) const { return key.starts_with(cluster_id_ + '/'); }
  void wrong(const std::string& why) { report_.fail(outcome::correctness, "store: " + why); }

  history& report_;
  const bucket_objects& objects_;
  std::string cluster_id_;
  std::set<std::string> inherited_;
  bool has_late_head_ = false;
  std::set<metadata::writer_token> writers_;                             ///< that this cluster has had
  std::map<std::string, partition_objects> partitions_;                  ///< by folder
  std::map<std::string, std::set<std::string>> copies_;                  ///< what each passing copy is owed, by folder
  std::set<std::string> deleted_;                                        ///< folders of partitions and topics
  std::map<std::string, std::shared_ptr<const object_records>> records_; ///< by key
};

} // namespace troupe::simulation::cluster
