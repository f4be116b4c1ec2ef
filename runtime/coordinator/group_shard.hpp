// All groups that one partition of __consumer_offsets keeps, as a pure state machine.
//
//     ask(command)            -> answers, and writes: records that go to the partition as one batch each
//     written(write, code)    what is committed changes the state by replay(), and the answers that waited are given
//     tick(now)               what time ends; at due_ms() at the latest
//
// A shard begins with replay() of all that the partition has, and then loaded(). A write whose fate is not known makes
// its state good for nothing: begin anew with another one. The members that join at the moment are not stored.
//
// A group can be delegated to a shard object of its own, which may run elsewhere. This one then keeps a copy of the
// group's committed state, by relaying its writes, and can delegate it again after a crash.
#pragma once

#include "runtime/coordinator/membership.hpp"
#include "runtime/coordinator/offsets/offset_store.hpp"

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace troupe::coordinator {

/// For the node's log.
struct deleted_offsets {
  std::string group;
  std::size_t partitions = 0;
  std::string_view cause;
};

struct shard_output {
  std::vector<write_id> writes; ///< in the order in which they are to be appended, BEFORE anything later
  std::vector<given_answer> answers;
  bool is_stuck = false; ///< a group's changes have outgrown a batch: discard it and start from its committed state
  std::vector<deleted_offsets> deletions = {};
};

struct shard_counts {
  std::size_t groups = 0;
  std::size_t offsets = 0;
};

class group_shard {
public:
  /// The seed is that of members' ids.
  group_shard(const group_settings& settings, std::uint64_t seed)
      : settings_(std::make_shared<group_settings>(settings)), ids_(seed) {}
  group_shard(const group_shard&) = delete;
  group_shard& operator=(const group_shard&) = delete;

  /// A record that is committed.
  void replay(const group_record& what, producer_id transaction = no_producer_id);
  /// Returns the groups that had offsets in the transaction.
  std::set<std::string> replay_marker(const logged_marker& marker);
  bool awaits_markers() const noexcept { return !transactions_.empty(); }
  void set_catalog(catalog_ptr cluster) { cluster_ = std::move(cluster); }
  /// All that was there has been replayed.
  void loaded(moment now);

  shard_output ask(ticket who, const std::string& group, group_command& what, moment now);
  /// The records of a write, until written() is told of it.
  std::span<const group_record> records_of(write_id write) const { return writes_.at(write).records; }
  const std::string& group_of(write_id write) const { return writes_.at(write).group; }
  const std::optional<offset_transaction>& transaction_of(write_id write) const {
    return writes_.at(write).transaction;
  }
  /// None: committed. Otherwise it was refused, and is not in the log.
  shard_output written(write_id write, errc code, moment now);
  shard_output tick(moment now);
  std::int64_t due_ms() const noexcept { return agenda_.empty() ? next_expiry_ms_ : first_due_ms(); }
  /// Deletes the offsets of topics that are no more. The id is zero where it is not known. Offsets that have a
  /// cluster_catalog::limit_of() are adjusted to it instead.
  shard_output forget(const std::function<bool(const std::string& topic, const topic_id& id)>& is_gone);

  shard_counts count() const noexcept { return {groups_.size(), offset_count_}; }
  /// Nothing if there is no such group.
  std::optional<list_groups_reply::group> listing_of(const std::string& id) const;

  // --- delegation ---
  /// Whether the command may add a member.
  bool may_join(const std::string& id, const group_command& what) const;
  bool has_members(const std::string& id) const;
  std::vector<std::string> groups_with_members() const;
  bool is_writing(const std::string& id) const;
  /// A loaded shard with only this group, which must not be writing. Its commands go there until reclaim().
  std::unique_ptr<group_shard> delegate(const std::string& id, moment now);
  /// Takes on a write of a delegated group.
  write_id relay(const std::string& id, std::vector<group_record> records,
                 std::optional<offset_transaction> transaction);
  /// What list_groups shows of a delegated group.
  void set_listing(const list_groups_reply::group& listing) { delegated_.at(listing.id) = listing; }
  /// The group has no members, and its delegate is gone.
  void reclaim(const std::string& id);

private:
  struct group {
    explicit group(const group_settings& settings) : members(settings) {}
    membership members;
    offset_store offsets;
    std::vector<std::pair<ticket, group_command>> deferred;
    bool is_stored = false;               ///< a generation of it
    std::size_t writing = 0;              ///< writes under way
    std::int64_t due_ms = no_deadline_ms; ///< its place in the agenda
  };
  using group_map = std::map<std::string, group>;
  struct pending_write {
    std::string group;
    std::vector<group_record> records;
    std::optional<given_answer> then = {};
    std::optional<offset_transaction> transaction = {};
    std::string_view deletion_cause = "a client requested it";
  };

  group_map::iterator make(const std::string& id) { return groups_.try_emplace(id, *settings_).first; }
  group_context context_of(const std::string& id, moment now) { return {id, *settings_, *cluster_, ids_, now}; }
  bool has_room_for(const std::string& id) const { return groups_.size() < groups_max || groups_.contains(id); }
  /// Whether the members follow the log, rather than lead it.
  bool is_passive(const std::string& id) const { return !is_loaded_ || delegated_.contains(id); }

  void dispatch(ticket who, const std::string& id, group_command& what, moment now, shard_output& out);
  template <class Command>
  void ask_members(ticket who, const std::string& id, Command& what, moment now, shard_output& out);
  template <class Command>
  void ask_if_valid(result<void> valid, ticket who, const std::string& id, Command& what, moment now,
                    shard_output& out);
  template <class Command>
  void on(ticket who, const std::string& id, Command& what, moment now, shard_output& out) {
    ask_members(who, id, what, now, out);
  }
  void on(ticket who, const std::string& id, join_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, consumer_heartbeat& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, share_command& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, std::shared_ptr<streams_heartbeat>& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, commit_offsets& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, fetch_offsets& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, delete_offsets& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, describe_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, delete_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, list_groups& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, find_coordinator& what, moment now, shard_output& out);

  errc admit_from_link(group_map::const_iterator of, const commit_offsets& what, moment now) const;
  void replay_into(group_map::iterator of, const group_record& what, producer_id transaction);
  write_id write(pending_write what);
  void note_deletions(const pending_write& what, shard_output& out) const;
  void write_or_answer(pending_write what, shard_output& out);
  void delete_in_batches(const std::string& id, const std::set<partition_name>& partitions, std::string_view cause,
                         shard_output& out);
  std::vector<group_record> group_tombstones(group_map::iterator of);
  std::set<partition_name> offsets_in_flight(group_map::const_iterator of, bool only_transactional) const;
  void take(group_map::iterator of, group_output made, moment now, shard_output& out);
  void schedule(group_map::iterator which);
  void unschedule(group_map::iterator which);
  void forget_if_unused(group_map::iterator which);
  void expire_offsets(group_map::iterator of, moment now, shard_output& out);
  bool has_expired(const group& of, const stored_offset& one, moment now) const;
  std::int64_t first_due_ms() const noexcept {
    return agenda_.begin()->first < next_expiry_ms_ ? agenda_.begin()->first : next_expiry_ms_;
  }

  std::shared_ptr<const group_settings> settings_;
  catalog_ptr cluster_ = std::make_shared<cluster_catalog>();
  random_source ids_;
  group_map groups_;
  std::map<std::string, list_groups_reply::group> delegated_;
  std::map<producer_id, std::set<std::string>> transactions_; ///< the groups with pending offsets
  std::set<std::pair<std::int64_t, std::string>> agenda_;     ///< when which group has something to do
  std::map<write_id, pending_write> writes_;
  write_id next_write_ = 1;
  std::int64_t next_expiry_ms_ = 0;
  std::size_t offset_count_ = 0;
  bool is_loaded_ = false;
};

} // namespace troupe::coordinator
