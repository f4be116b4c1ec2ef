// The check that runs through disasters. An acknowledged record keeps a copy on some disk, in the store or in a mirror,
// and is readable in the end, unless a fault destroyed its last copy, retention, compaction or a request removed it, or
// a command named it as lost. An offset, a producer id or a schema id never gets a second meaning.
#pragma once

#include "tests/simulation/history.hpp"
#include "tests/simulation/ledger.hpp"
#include "tests/simulation/tiering/stored_records.hpp"

#include <functional>
#include <set>

namespace troupe::simulation::cluster {

/// Times are those of the wall clock.
struct written_to {
  std::string cluster;
  place where;
  std::int64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  std::int64_t sent_ms = 0; ///< or earlier
  bool is_compacted = false;
  bool is_cached = false;
  std::int64_t expires_ms = INT64_MAX;
};

/// Some records of a partition in one place: a replica, an object, or a consumer's complete read.
struct holding {
  std::string cluster;
  place where;
  /// No election can take them away: all replicas have them, or a whole head leads to them.
  bool is_safe = false;
  std::shared_ptr<const object_records> records;
  std::int64_t from = 0; ///< those below are deleted
};
using census = std::vector<holding>;

class conservation {
public:
  using deletion_id = std::size_t;
  using selection = std::function<bool(const place&, std::int64_t offset)>;

  conservation(history& report, std::function<std::int64_t()> now_ms) : report_(report), now_ms_(std::move(now_ms)) {}

  /// For a transaction's record: once its commit is acknowledged.
  void acknowledged(written_to record);
  void aborted(written_to record);
  /// No other cluster may ever deliver it.
  void written_by_clone(written_to record);
  /// `kind` is "producer id" or "schema id".
  void id_given(const std::string& cluster, const std::string& kind, std::int64_t id, const std::string& meaning);
  /// The ids with their meanings.
  const std::map<std::int64_t, std::string>& ids(const std::string& cluster, const std::string& kind) {
    return ids_[{cluster, kind}];
  }
  /// The cluster cannot know which ones above that were given out.
  void forget_ids(const std::string& cluster, const std::string& kind, std::int64_t above = -1) {
    std::erase_if(ids_[{cluster, kind}], [above](const auto& one) { return one.first > above; });
  }

  /// A request removes the records below `before` that are sent within that time. Without one: until stop_deleting().
  deletion_id deleting(const std::string& cluster, const place& where, std::int64_t before,
                       std::optional<std::int64_t> within_ms);
  /// Its response has told how far it went.
  void deleted(deletion_id which, std::int64_t before) { deletions_.at(which).before = before; }
  void stop_deleting(const place& where);
  deletion_id next_deletion() const { return deletions_.size(); }
  /// The operator has gone back to `disks` on purpose, which undoes the cluster's deletions since they were copied.
  void undo_deletions(const std::string& cluster, deletion_id first, const census& disks);
  /// What that cluster has copied stays, whatever the other one deletes.
  void keep_deleted_in(std::optional<std::string> cluster) { keeper_ = std::move(cluster); }

  /// Write caching may have lost what is not safe yet.
  void caches_lost(const std::string& cluster) { caches_lost_ms_[cluster] = now_ms_(); }
  /// It may have had the only synced copy of records that the other replicas still cache. They must stay readable.
  void disk_wiped(const std::string& cluster);
  /// Of the selected records, the cluster owes only those that are safe in `left`.
  void lose(const std::string& cluster, const census& left, const selection& among);
  /// A command has said that the cluster discards them, except those that are safe in `left`.
  void discard(const std::string& cluster, const selection& among, const census& left = {});
  /// Likewise for the records that a disaster has taken from the cluster, unless they are in `own`.
  void give_up_other_histories(const std::string& cluster, const census& own);
  /// A command has said that the cluster does not serve them. Their copies must stay.
  void name_as_lost(const std::string& cluster, const selection& among);
  /// A command has said that the cluster's log has a gap there. A mirror may still have the records.
  void name_gap(const std::string& cluster, selection among) { gaps_.emplace_back(cluster, std::move(among)); }
  bool is_gap(const std::string& cluster, const place& where, std::int64_t offset) const {
    return std::ranges::any_of(gaps_,
                               [&](const auto& one) { return one.first == cluster && one.second(where, offset); });
  }
  /// A command has said that the cluster does not take them from the store.
  void leave_in_store(const std::string& cluster, const selection& among);
  /// Of those, the cluster serves only what is safe in `own`. A record whose commit marker is left there is not.
  void name_left_in_store(const std::string& cluster, const census& own);
  /// A command lists them in another history. That names only those whose upload a disaster had left under way.
  void name_late_uploads(const std::string& cluster, const selection& among);
  /// A recovery may join an open transaction with the commit of a later one.
  void forget_aborts() { aborted_.clear(); }

  /// `found`: every copy that there is.
  void check_copies(const census& found, const std::string& when);
  /// Whatever the cluster owes: a record that had a copy in `before` has one in `after`, unless it was to be removed.
  void check_kept(const std::string& cluster, const census& before, const census& after);
  /// `read`: all that read_committed consumers get from that cluster, or from all clusters. A topic counts as safe, and
  /// a restored copy under another name does not.
  void check_readable(const census& read, const std::optional<std::string>& cluster = {});
  /// Whether the last check missed a record that compaction may remove.
  bool saw_compaction() const { return saw_compaction_; }

private:
  struct tracked : written_to {
    bool is_at_home = true; ///< the cluster that acknowledged it has not lost it
    bool had_copy = false;  ///< in that cluster, outside its write caches
    bool is_superseded = false;
    bool was_gone = false; ///< a disaster left its cluster no copy at all
    std::set<std::string> safe_in{};
    std::set<std::string> discarded_in{};
    std::set<std::string> named_in{};
    std::set<std::string> left_by{};
    std::set<deletion_id> undone{};
  };
  struct deletion {
    std::string cluster;
    place where;
    std::int64_t before = 0;
    std::int64_t until_ms = 0;
  };
  using holdings = std::vector<const holding*>;

  /// Calls `visit` for each record with the holdings of its partition, after noting what those supersede.
  void for_each_record(const census& found, const std::function<void(tracked&, const holdings&)>& visit);
  bool holds_offset(const tracked& record) const;
  bool is_removed(const tracked& record, bool counts_keeper) const;
  void check_offsets();
  void wrong(const written_to& record, const std::string& why);

  history& report_;
  std::vector<std::pair<std::string, selection>> gaps_;
  std::function<std::int64_t()> now_ms_;
  std::map<place, std::multimap<std::int64_t, tracked>> records_;
  std::vector<written_to> aborted_;
  std::vector<written_to> of_clones_;
  std::vector<deletion> deletions_;
  std::map<std::pair<std::string, std::string>, std::map<std::int64_t, std::string>> ids_;
  std::map<std::string, std::int64_t> caches_lost_ms_;
  std::optional<std::string> keeper_;
  bool saw_compaction_ = false;
};

} // namespace troupe::simulation::cluster
