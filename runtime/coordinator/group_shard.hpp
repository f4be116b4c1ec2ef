// All groups that one partition of __consumer_offsets keeps, as a pure state machine.
//
//     ask(command)            -> answers, and writes: records that go to the partition as one batch each
//     written(write, code)    what is committed changes the state by replay(), and the answers that waited are given
//     tick(now)               what time ends; at due_ms() at the latest
//
// A shard begins with replay() of all that the partition has, and then loaded(). A write whose fate is not known makes
// its state good for nothing: begin anew with another one. The members that join at the moment are not stored.
#pragma once

#include "runtime/coordinator/classic/classic_group.hpp"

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

/// Names a batch on its way to the log.
using write_id = std::uint64_t;

struct shard_output {
  std::vector<write_id> writes; ///< in the order in which they are to be appended, BEFORE anything later
  std::vector<given_answer> answers;
};

struct shard_counts {
  std::size_t groups = 0;
  std::size_t offsets = 0;
};

class group_shard {
public:
  /// The seed is that of members' ids.
  group_shard(const group_settings& settings, std::uint64_t seed) : settings_(settings), ids_(seed) {}
  group_shard(const group_shard&) = delete;
  group_shard& operator=(const group_shard&) = delete;

  /// A record that is committed.
  void replay(const group_record& what);
  /// All that was there has been replayed.
  void loaded(moment now);

  shard_output ask(ticket who, const std::string& group, group_command& what, moment now);
  /// The records of a write, until written() is told of it.
  std::span<const group_record> records_of(write_id write) const { return writes_.at(write).records; }
  /// None: committed. Otherwise it was refused, and is not in the log.
  shard_output written(write_id write, errc code, moment now);
  shard_output tick(moment now);
  std::int64_t due_ms() const noexcept { return agenda_.empty() ? next_expiry_ms_ : first_due_ms(); }
  /// Deletes the offsets of topics that are no more. The id is zero where it is not known.
  shard_output forget(const std::function<bool(const std::string& topic, const topic_id& id)>& is_gone);

  shard_counts count() const noexcept { return {groups_.size(), offset_count_}; }

private:
  struct group {
    static constexpr std::int64_t never_ms = std::numeric_limits<std::int64_t>::max();
    explicit group(const group_settings& settings) : members(settings) {}
    classic_group members;
    std::map<partition_name, stored_offset> offsets;
    bool is_stored = false;         ///< a generation of it
    std::size_t writing = 0;        ///< writes under way
    std::int64_t due_ms = never_ms; ///< its place in the agenda
  };
  using group_map = std::map<std::string, group>;
  struct pending_write {
    std::string group;
    std::vector<group_record> records;
    std::optional<given_answer> then;
  };

  group_map::iterator make(const std::string& id) { return groups_.try_emplace(id, settings_).first; }
  void on(ticket who, const std::string& id, join_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, sync_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, heartbeat& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, leave_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, commit_offsets& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, fetch_offsets& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, delete_offsets& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, describe_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, delete_group& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, list_groups& what, moment now, shard_output& out);
  void on(ticket who, const std::string& id, find_coordinator& what, moment now, shard_output& out);
  template <class Command>
  void on(ticket who, const std::string&, Command&, moment, shard_output& out) {
    out.answers.push_back({who, errc::unsupported_version, {}});
  }

  void replay_one(const offset_record& what);
  void replay_one(const generation_record& what);
  void write(const std::string& id, std::vector<group_record> records, std::optional<given_answer> then,
             shard_output& out);
  void take(group_map::iterator of, group_output made, shard_output& out);
  void schedule(group_map::iterator which);
  void forget_if_unused(group_map::iterator which);
  void expire_offsets(moment now, shard_output& out);
  bool has_expired(const group& of, const stored_offset& one, moment now) const;
  std::int64_t first_due_ms() const noexcept {
    return agenda_.begin()->first < next_expiry_ms_ ? agenda_.begin()->first : next_expiry_ms_;
  }

  group_settings settings_;
  random_source ids_;
  group_map groups_;
  std::set<std::pair<std::int64_t, std::string>> agenda_; ///< when which group has something to do
  std::map<write_id, pending_write> writes_;
  write_id next_write_ = 1;
  std::int64_t next_expiry_ms_ = 0;
  std::size_t offset_count_ = 0;
  bool is_loaded_ = false;
};

} // namespace troupe::coordinator
