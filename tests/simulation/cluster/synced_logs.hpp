// Follows what the nodes write to their journals, so that nearly every question is answered at once; that something is
// missing is believed only when the disk itself has been looked at.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include "tests/simulation/cluster/member.hpp"
#include "tests/simulation/cluster/replica_disks.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace troupe::simulation::cluster {

class synced_logs final : public replica_disks {
public:
  explicit synced_logs(const std::vector<std::unique_ptr<member>>& nodes) : nodes_(nodes) {}

  /// What cannot be read any more counts as being there: it is mended.
  void expect_rot(bool is) { rots_ = is; }
  /// Of what is compacted away, another batch says so.
  void expect_compaction(bool is) { compacts_ = is; }
  bool are_compacted() const override { return compacts_; }
  /// Called for each cut of a node's log, once it is durable.
  void on_cut(std::function<void(node_id, const place&, std::int64_t at)> told) { told_of_cut_ = std::move(told); }

  /// The node has made this durable in its journal. If the write has failed, its truncations may still take effect.
  void wrote(node_id node, const std::string& file, std::string_view group, bool has_failed = false);
  void wiped(node_id node) { nodes_logs_.erase(node); }
  /// A replica in this directory stops counting once the metadata say that it is offline.
  void directory_failed(node_id node, std::string path) { failed_directories_.emplace(node, std::move(path)); }
  void learn(const metadata::metadata_image& image);
  std::optional<place> place_of(const topic_partition& which) const;

  bool holds(node_id node, const place& where, std::int64_t offset) override;
  std::size_t copies(const place& where, std::int64_t base, std::size_t wanted) override;
  void look_at(node_id node) override { refresh(node); }
  void for_each(node_id node, const place& where, std::int64_t from,
                const std::function<bool(const synced_batch&)>& f) override;

  /// Whether this batch of an idempotent producer was written, and the node truncated fully to an offset after it.
  bool restarted_after(node_id node, const place& where, producer_id producer, std::int32_t sequence) const;

  /// Compares what is known of a node's logs with its disk, and goes on with what is there. What is gone; empty if
  /// nothing is.
  std::string look_again(node_id node);

private:
  using log = std::map<std::int64_t, synced_batch>; ///< by base offset
  struct node_logs {
    std::map<topic_partition, log> by_partition;
    std::map<topic_partition, std::int64_t> log_starts; ///< when the disk was last looked at
  };
  struct copy {
    node_id node;
    synced_batch what;
  };

  void take(node_id node, log& into, const topic_partition& partition, std::int64_t base, std::string_view batch);
  void take_flushed(node_id node, const storage::journal_entry_header& entry, const storage::segments_end& where);
  member& member_of(node_id node) const;
  void note_copy(node_id node, const topic_partition& partition, const synced_batch& what);
  std::size_t copies_known(const topic_partition& partition, std::int64_t base) const;
  node_logs read_directory(node_id node, test::simulated_file_system& disk, const std::string& directory);
  node_logs read_disk(node_id node);
  /// What was known is returned.
  node_logs refresh(node_id node);
  std::optional<topic_partition> name_of(const place& where) const;

  const std::vector<std::unique_ptr<member>>& nodes_;
  std::map<node_id, node_logs> nodes_logs_;
  std::map<topic_partition, std::map<std::int64_t, std::vector<copy>>> copies_;
  /// By partition, producer and base sequence: the copy of the newest leader epoch.
  std::map<std::tuple<topic_partition, producer_id, std::int32_t>, synced_batch> sequenced_;
  std::map<std::pair<node_id, topic_partition>, std::int64_t> restart_offsets_; ///< of the latest full truncation
  std::map<std::string, topic_id> ids_;
  std::map<topic_id, std::string> names_;
  std::set<std::pair<node_id, std::string>> failed_directories_;
  std::set<std::pair<node_id, topic_partition>> were_offline_;
  std::set<std::pair<node_id, topic_partition>> were_moved_; ///< such a replica may be deleted
  /// How far a node has written to a segment file that a fault had removed.
  std::map<std::pair<node_id, topic_partition>, std::int64_t> unlinked_ends_;
  bool rots_ = false;
  bool compacts_ = false;
  std::function<void(node_id, const place&, std::int64_t)> told_of_cut_ = [](node_id, const place&, std::int64_t) {};
};

} // namespace troupe::simulation::cluster
