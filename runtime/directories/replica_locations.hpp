// Which data directory holds each replica of a node. Directories are numbered as they are configured; number 0 also
// holds the metadata log and the catalog.
#pragma once

#include "runtime/directories/catalog.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>

namespace troupe::directories {

constexpr std::size_t nowhere = SIZE_MAX;

enum class directory_state : std::uint8_t {
  online,
  failed,  ///< its replicas are offline; it may be back at the next start
  removed, ///< failed and no longer configured: its replicas are given up
};

/// What decides whether an online directory gets more replicas. It is not in the catalog.
struct directory_condition {
  bool is_cordoned = false;
  bool is_sick = false;
  bool is_hung = false;             ///< even asking for its free space may block
  std::uint64_t promised_bytes = 0; ///< that replicas on their way here have yet to write
  std::uint64_t set_aside_bytes = 0;
  /// As last measured. A request for metrics must not ask a disk, which may hang.
  std::optional<std::uint64_t> size_bytes{};
  std::optional<std::uint64_t> available_bytes{};
  std::optional<std::uint64_t> journal_available_bytes{}; ///< on the journal's volume, if it has one
};

struct directory {
  std::string path;
  topic_id id = {};
  std::int64_t broker_epoch = 0;
  directory_state state = directory_state::online;
  std::string failure = {};
  std::size_t replicas = 0; ///< that are assigned to the node
  std::size_t futures = 0;
  std::set<topic_partition> stale = {};   ///< it has a superseded log of these
  std::set<topic_partition> retired = {}; ///< it had one, and its journal may still have batches of it
  directory_condition condition = {};

  bool is_online() const { return state == directory_state::online; }
  /// Whether a log can start here only by being installed, which voids what is left of an earlier one.
  bool has_known(const topic_partition& name) const { return stale.contains(name) || retired.contains(name); }
};

struct location {
  std::size_t home = nowhere;
  std::size_t target = nowhere; ///< where it was asked to move
  bool is_assigned = false;     ///< false: the emptied log of a former replica, which the catalog leaves out
  std::uint64_t version = 0;    ///< of the catalog that has `home`
  std::uint64_t copied_bytes = 0;
  offset copied_end{0};
  bool was_refused = false; ///< the last move that was asked for did not fit

  bool is_moving() const { return home != nowhere && target != nowhere && target != home; }
};

struct free_space {
  std::uint64_t size_bytes = 0;
  bool is_low = false;
};

class replica_locations {
public:
  explicit replica_locations(std::vector<directory> directories) : directories_(std::move(directories)) {}

  /// Takes what the catalog says, then what each directory's recovery found: the end offset of each log. A log that the
  /// catalog leaves out stays in directory 0 if it is there, else where it is longest.
  void restore(const catalog& stored, std::span<const std::map<topic_partition, offset>> found);

  const std::vector<directory>& directories() const { return directories_; }
  const std::map<topic_partition, location>& replicas() const { return replicas_; }
  /// With home == nowhere if it is not known.
  location find(const topic_partition& name) const;
  bool is_online(std::size_t index) const { return index != nowhere && directories_[index].is_online(); }

  /// False if it had failed before.
  bool fail(std::size_t index, std::string why);
  void set_broker_epoch(std::size_t index, std::int64_t epoch);

  directory_condition& condition(std::size_t index) { return directories_[index].condition; }
  /// Whether it takes new replicas. A sick directory does only if all others are sick or cordoned, and a cordoned one
  /// only if all are.
  bool is_open(std::size_t index) const;
  /// For a new log: the open directory with the most room for each of its replicas. One that is low on space is passed
  /// over if another has twice as much. `spaces` is by directory.
  std::size_t choose(std::span<const free_space> spaces) const;
  /// For a copy of an existing log: `preferred` if that is open and has room, or else the one with the most room. A
  /// small log is placed like a new one. Returns nowhere if it does not fit.
  std::size_t choose(std::span<const free_space> spaces, std::uint64_t size_bytes, std::size_t preferred) const;
  /// Makes `index` the home. What the former home has becomes stale.
  void settle(const topic_partition& name, std::size_t index);
  void set_assigned(const topic_partition& name, bool is_assigned);
  void set_target(const topic_partition& name, std::size_t index);
  void refuse_move(const topic_partition& name);
  void set_progress(const topic_partition& name, std::uint64_t copied_bytes, offset copied_end);
  void erase(const topic_partition& name);
  /// Like erase(), for a partition of a deleted topic, which cannot return to any directory.
  void forget(const topic_partition& name);

  void set_stale(const topic_partition& name, std::size_t index, bool is_stale);
  /// The online directories with a stale log of it, which the caller removes.
  std::vector<std::size_t> take_stale(const topic_partition& name);

  /// Counts the changes of the catalog. A node with one directory has none.
  std::uint64_t version() const { return version_; }
  bool is_stored(std::uint64_t version) const { return version <= stored_version_ || directories_.size() == 1; }
  catalog to_catalog() const;
  void stored(std::uint64_t version) { stored_version_ = version; }

private:
  std::size_t index_of(const topic_id& id) const;
  void put(const topic_partition& name, const location& next);
  void count(const location& one, int sign);

  std::vector<directory> directories_;
  std::map<topic_partition, location> replicas_;
  std::uint64_t version_ = 1;
  std::uint64_t stored_version_ = 0;
};

} // namespace troupe::directories
