// The next manifest of a partition, while its leader prepares a commit. Pure.
#pragma once

#include "runtime/storage/log/retention.hpp"
#include "runtime/tier/data_object.hpp"

namespace troupe::tier {

class manifest_draft {
public:
  /// Keeps the parts of `committed` that have records in `state`. `folder` is the partition's own.
  manifest_draft(manifest committed, metadata::tier_state state, const std::string& folder);

  /// Drops all parts, for a backup that is written again from `start`.
  void restart(offset start, offset compacted_end);
  /// After restart(): the draft now replaces `committed`, a longer copy of the old backup, which is stored as `key`.
  void rebase(const manifest& committed, std::string key);
  /// Puts `copy` in the place of the same objects in another folder. Does nothing if `original` is no longer a part.
  void replace(const part& original, const part& copy);
  /// Notes the transactions that begin and end in these batches of the next object.
  void follow_transactions(const bytes& slice);
  /// At the end of that object, which is at or below the last stable offset of the log that `aborted` is from.
  void note_outcomes(offset end, const storage::finished_transactions& aborted);
  void add(part object, const std::vector<storage::epoch_start>& epochs);

  /// The newest data objects, if there are enough for a page. Those at the front stay, because retention needs them.
  /// So do gap objects, so that the manifest alone shows what is lost.
  std::span<const part> sealable(std::size_t page_objects) const;
  void seal(std::size_t page_objects, const object_id& page);
  /// Null unless the first part is a page, which is then to be replaced by its objects.
  const part* front_page() const;
  void unseal(const part_list& objects);

  const manifest& content() const { return content_; }
  offset end() const { return state_.end; }
  /// The state to commit once the manifest is stored as `key`.
  metadata::tier_state state(std::string key) const;
  /// The keys that the committed manifest refers to and this one does not, except for the objects in dropped pages.
  const std::vector<std::string>& dropped() const { return dropped_; }

private:
  void drop_below(offset start);

  manifest content_;
  metadata::tier_state state_;
  std::uint32_t own_folder_ = 0;
  std::vector<std::string> dropped_;
};

/// An object of empty batches, which stands for records that are gone.
object_builder gap_object(offset base, offset end, leader_epoch epoch, std::size_t block_bytes);
bool is_gap_object(const part& one);

/// Where the partition starts once its expired data objects are gone. Stops at the first page. `local_bytes`: of what
/// the log has beyond the store.
offset retained_start(const manifest& listed, offset start, storage::retention_limits limits, std::uint64_t local_bytes,
                      timestamp_ms now);

} // namespace troupe::tier
