// How a node's work with the object store is going, for metrics and status pages. Safe from any thread.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metrics/registry.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <utility>

namespace troupe::tier {

/// Of a partition that this node leads.
struct partition_report {
  std::string topic{};
  offset local_start{0};
  offset stable_end{0};            ///< what lies below is to be uploaded
  std::uint64_t pending_bytes = 0; ///< an estimate of what is not uploaded yet
  /// On the monotonic clock: the oldest record that waits for its upload came after this time.
  std::optional<std::int64_t> pending_since_ms{};
  bool is_loading = false; ///< a backup is being loaded into the log, which serves no client meanwhile
  std::string problem{};   ///< the last failure, until the work succeeds again
  std::int64_t remote_bytes = 0;
  /// The leader epoch and the sequence of a state for which the store has another history, until an operator chooses.
  std::optional<std::pair<leader_epoch, std::uint64_t>> undecided{};
  bool is_unwritten = false;      ///< then: it refuses writes, and has taken none since the cluster started
  bool has_other_history = false; ///< after the choice
  /// The begin and end of each range of lost offsets. Nothing unless it is tiered and its manifest is known.
  std::optional<std::vector<std::pair<offset, offset>>> gaps{};
  std::uint64_t uncopied_bytes = 0; ///< at most; of the borrowed objects that it is copying
  /// The begin and end of each range of borrowed offsets that the last attempt to copy found missing or damaged.
  std::vector<std::pair<offset, offset>> lost_at_source{};

  std::int64_t lag_ms(std::int64_t now_ms) const {
    return now_ms - std::min(pending_since_ms.value_or(now_ms), now_ms);
  }
};

class tier_board {
public:
  metrics::counter uploaded_bytes;
  metrics::counter uploaded_objects;
  metrics::counter downloaded_bytes;
  metrics::counter downloads;
  metrics::counter removed_objects;
  metrics::counter copied_bytes; ///< from the folders of restored topics' sources
  metrics::counter write_failures;
  metrics::counter read_failures;
  metrics::counter damaged_reads; ///< of those: the object was missing or corrupt
  metrics::gauge cached_bytes;
  metrics::gauge upload_interval_ms;
  metrics::gauge is_detached;
  metrics::gauge snapshot_at_ms; ///< of the last copy of the metadata that this node wrote
  std::atomic<bool> is_claim_missing{false};

  /// The last failure of a read, and the current problem of the cluster-wide work; empty: none.
  struct problems {
    std::string reading;
    std::string cluster;
  };

  void set(const topic_partition& name, partition_report report) {
    const std::lock_guard lock{mutex_};
    if (report.undecided)
      undecided_.insert_or_assign(name, *report.undecided);
    partitions_.insert_or_assign(name, std::move(report));
  }
  void erase(const topic_partition& name) {
    const std::lock_guard lock{mutex_};
    partitions_.erase(name);
  }
  std::map<topic_partition, partition_report> partitions() const {
    const std::lock_guard lock{mutex_};
    return partitions_;
  }
  /// What has been reported as undecided since the last call.
  auto take_undecided() {
    const std::lock_guard lock{mutex_};
    return std::exchange(undecided_, {});
  }
  void set_problem(std::string problems::*which, std::string text) {
    const std::lock_guard lock{mutex_};
    problems_.*which = std::move(text);
  }
  problems current_problems() const {
    const std::lock_guard lock{mutex_};
    return problems_;
  }

  /// The tokens that the metadata have, in decimal. Null if no attachment has recorded any.
  void set_abandoned_writers(std::shared_ptr<const std::vector<std::string>> tokens) {
    const std::lock_guard lock{mutex_};
    abandoned_writers_ = std::move(tokens);
  }
  /// For a cluster that has been attached. Releases before 0.7.0 recorded nothing, so any writer counts then.
  bool is_abandoned(std::uint32_t writer) const {
    const std::lock_guard lock{mutex_};
    return !abandoned_writers_ || std::ranges::count(*abandoned_writers_, std::to_string(writer)) > 0;
  }

  /// The node's metadata, which are at least as new as the state of any of its partitions.
  void set_image(metadata::image_ptr newest) {
    const std::lock_guard lock{mutex_};
    image_.swap(newest);
  }
  metadata::image_ptr image() const {
    const std::lock_guard lock{mutex_};
    return image_;
  }

  /// What this node has found out itself, below the metadata.version that records it. Null until then.
  void set_surveyed_borrowings(std::shared_ptr<const metadata::borrowing_table> table) {
    const std::lock_guard lock{mutex_};
    surveyed_borrowings_.swap(table);
  }
  std::shared_ptr<const metadata::borrowing_table> surveyed_borrowings() const {
    const std::lock_guard lock{mutex_};
    return surveyed_borrowings_;
  }

  /// The partitions, live or deleted, that are known to list no objects of other topics.
  void add_original(const topic_partition& name) {
    const std::lock_guard lock{mutex_};
    if (std::has_single_bit(originals_.size()))
      std::erase_if(originals_, [&](const topic_partition& one) {
        return !image_->find_topic(one.topic) && !image_->retired_topics().find(one.topic);
      });
    originals_.insert(name);
  }
  bool is_original(const topic_partition& name) const {
    const std::lock_guard lock{mutex_};
    return originals_.contains(name);
  }

  /// A search for orphans runs while it holds a permit. Returns null if `permits_max` are held.
  std::shared_ptr<const void> take_search_permit(long permits_max) {
    const std::lock_guard lock{mutex_};
    return search_permit_.use_count() > permits_max ? nullptr : search_permit_;
  }

  /// Likewise, for copying borrowed objects.
  std::shared_ptr<const void> take_copy_permit(long permits_max) {
    const std::lock_guard lock{mutex_};
    return copy_permit_.use_count() > permits_max ? nullptr : copy_permit_;
  }

  /// Gives out times from `now_ms` on, at least `pause_ms` apart, to the searches of backups that have not changed.
  std::int64_t take_idle_search_ms(std::int64_t now_ms, std::int64_t pause_ms) {
    const std::lock_guard lock{mutex_};
    const auto turn_ms = std::max(now_ms, next_idle_search_ms_);
    next_idle_search_ms_ = turn_ms + pause_ms;
    return turn_ms;
  }

private:
  mutable std::mutex mutex_;
  std::map<topic_partition, partition_report> partitions_;
  std::map<topic_partition, std::pair<leader_epoch, std::uint64_t>> undecided_;
  problems problems_;
  std::int64_t next_idle_search_ms_ = 0;
  std::set<topic_partition> originals_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::shared_ptr<const std::vector<std::string>> abandoned_writers_;
  std::shared_ptr<const void> search_permit_ = std::make_shared<char>();
  std::shared_ptr<const void> copy_permit_ = std::make_shared<char>();
  std::shared_ptr<const metadata::borrowing_table> surveyed_borrowings_;
};

} // namespace troupe::tier
