// A leader's part in the rule that a restore copies. It keeps its partition's entry in the metadata's borrowings true,
// and has the objects copied until that entry can end:
//
//   unknown -> every folder that the manifest may need -> what the copier has left -> no entry
//
// The entry grows as soon as a manifest needs more, and shrinks only once a head leads to a manifest that needs less.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/tier/object_copier.hpp"

namespace troupe::tier {

/// How far the archiver has come with the committed state.
struct borrower_standing {
  manifest_ptr listed{};  ///< its manifest; null until that is loaded
  bool may_write = false; ///< the partition leads, and the cluster owns the store
  bool has_head = false;  ///< a restore would get this state
};

/// "0 to 9, 20 to 29" for the ranges [0, 10) and [20, 30). A long list is shortened.
std::string offset_ranges_text(const std::vector<std::pair<offset, offset>>& ranges);

class borrower {
public:
  using commit_port = std::function<void(metadata::commit_borrowings::item)>;

  borrower(const tier_ports& ports, commit_port commit, memory_port reserve, sweeper& orphans, topic_partition name,
           const std::string& folder, leader_epoch epoch, std::uint64_t seed);

  void advance(const metadata::shared_tier_state& state, const borrower_standing& standing);
  /// The state has a manifest that this leader has not written.
  void start_over() { copier_.stop(); }
  std::int64_t due_ms() const;

  /// Null unless copies wait for a commit on top of `state`.
  const copy_batch* finished_batch(const metadata::tier_state& state) const { return copier_.finished_batch(state); }
  void add_to(partition_report& report) const;

private:
  const folder_set& visible_folders(const metadata::tier_state& state, const manifest_ptr& listed);
  void record(const metadata::tier_state& state, const folder_set& folders);

  const tier_ports& ports_;
  commit_port commit_;
  topic_partition name_;
  std::string folder_;
  leader_epoch epoch_;
  object_copier copier_;
  bool is_copier_running_ = false;

  folder_set visible_; ///< of the manifest and the start below
  std::string visible_manifest_;
  offset visible_start_ = no_offset;

  /// The sequence and the folders of the item that the metadata do not show yet.
  std::optional<std::pair<std::uint64_t, folder_set>> sent_;
  std::int64_t resend_at_ms_ = 0;
};

} // namespace troupe::tier
