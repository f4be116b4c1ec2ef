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

  /// For a new log: the online directory with the fewest replicas, then the most room. One that is low on space is
  /// passed over if another has twice as much. `spaces` is by directory.
  std::size_t choose(std::span<const free_space> spaces) const;
  /// Makes `index` the home. What the former home has becomes stale.
  void settle(const topic_partition& name, std::size_t index);
  void set_assigned(const topic_partition& name, bool is_assigned);
  void set_target(const topic_partition& name, std::size_t index);
  void set_progress(const topic_partition& name, std::uint64_t copied_bytes, offset copied_end);
  void erase(const topic_partition& name);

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
