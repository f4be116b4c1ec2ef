// The partition manager's part in having several data directories: it places new replicas (replica_placement.cpp),
// takes those of a failed directory offline and recreates them, moves replicas (replica_moves.cpp) and refills them
// (replica_refills.cpp). See docs/design/storage.md.
#pragma once

#include "actors/partition/partition_context.hpp"
#include "actors/storage/replica_mover.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/directories/directory_board.hpp"
#include "runtime/metadata/commands.hpp"

#include <atomic>
#include <map>
#include <set>

namespace troupe {

/// What recovery found, by partition; moved out as partitions start.
using recovered_partitions = std::map<topic_partition, storage::recovered_partition>;

class topic_names;

/// The actors of one data directory; null if it had failed before they started.
struct directory_actors {
  disk_actor disk;
  flusher_actor flusher;
  reader_actor reader;
  storage::io_scheduler_ptr scheduler = std::make_shared<storage::io_scheduler>();
  std::shared_ptr<const storage::watched_disk> watched = {};
};

struct directory_settings {
  std::shared_ptr<directory_board> board; ///< null: the one directory of the partitions' environment
  std::vector<directory_actors> actors;   ///< by directory number
  storage::file_system* files = nullptr;
  controller_actor controller;
  std::function<replica_mover_actor()> make_mover;
  std::uint64_t disk_reserve_bytes = 0;
  std::string cordoned = {}; ///< cordoned.log.dirs of the node's configuration
};

class replica_directories {
public:
  /// The part in the tag of its requests to the controller. Their results are read from the metadata.
  static constexpr std::uint32_t report_part = 1;

  struct manager_calls {
    /// Applies verdict_on() to these replicas.
    std::function<void(const std::set<topic_partition>&)> refresh;
    /// Nothing if the replica has no actor, and null while that restarts.
    std::function<std::optional<partition_internal>(const topic_partition&)> child;
    std::function<metrics::partition_counters_ptr(const metadata::topic&, partition_id)> counters;
    std::function<storage::log_options(const metadata::topic&)> log_options;
  };

  enum class verdict : std::uint8_t {
    run,
    wait, ///< its actor, if there is one, gets no role for now
    stop,
  };

  /// The logs to remove, by directory number.
  using removals = std::map<std::size_t, remove_partitions>;

  replica_directories(partition_manager_actor::pointer self, supervision::supervisor& supervisor)
      : self_(self), supervisor_(supervisor) {}

  void start(directory_settings settings, const partition_environment& environment,
             std::shared_ptr<recovered_partitions> recovered, manager_calls calls);
  /// Before the manager applies the same update. `everything`: look at all of the image.
  void update(const metadata_update& update, bool everything);
  void on_board_changed();
  void on_down(const caf::down_msg& down);

  verdict verdict_on(const topic_partition& name) const;
  /// For a replica that may run.
  partition_environment environment_of(const topic_partition& name, partition_environment common) const;
  void address(compaction_wanted& order) const;
  /// True once for a replica whose actor was stopped for a move.
  bool take_resumed(const topic_partition& name) { return resumed_.erase(name) > 0; }
  bool awaits_recall(const topic_partition& name) const;
  void on_recalled(const topic_partition& name, storage::recovered_partition state);

  /// For a partition of a deleted topic. Returns the id of its actor if that is still stopping for a move, else 0.
  caf::actor_id forget(const topic_partition& name, removals& into);
  /// Likewise for one of leftovers(), whose records are set aside.
  void forget_leftover(const topic_partition& name, removals& into);
  /// The partitions that it knows and the metadata do not.
  std::set<topic_partition> leftovers() const;
  void remove(removals logs);

private:
  struct move {
    enum class phase : std::uint8_t { copying, stopping, recalling, finishing, installing };

    std::uint64_t id = 0;
    std::size_t from = directories::nowhere; ///< nowhere: it starts with an empty log
    std::size_t to = 0;
    phase at = phase::copying;
    metrics::partition_counters_ptr counters = {};
    std::uint64_t truncation_steps = 0; ///< when the copy began
    caf::actor_id stopping = 0;
    std::optional<storage::recovered_partition> source = {}; ///< to resume with if the move fails
  };

  void review(const topic_partition& name);
  /// True while a refill is in progress. `state` is null if the topic is deleted.
  bool review_refill(const topic_partition& name, const metadata::partition* state);
  std::string obstacle_to_refill(const topic_partition& name, const metadata::partition& state) const;
  void review_former(const topic_partition& name, const directories::location& at);
  bool review_unassigned(const topic_partition& name, const metadata::partition& state);
  void review_offline(const topic_partition& name, const metadata::partition& state, const directories::location& at);
  void review_online(const topic_partition& name, const metadata::partition& state);
  void report(const topic_partition& name, metadata::replica_state state);
  void remove_stale(const topic_partition& name);
  void apply(std::set<topic_partition> names);
  void conclude();
  bool store_catalog();
  void store_names(const metadata::metadata_delta& delta, bool everything);
  void send_reports();

  bool place(const topic_partition& name, const metadata::partition& state, const directories::location& at);
  std::size_t choose(const topic_partition& name, const metadata::partition& state, const directories::location& at);
  bool admit_move(const topic_partition& name, const directories::location& at);
  bool is_incoming(const metadata::partition& state) const;
  bool awaits_first_batch(const topic_partition& name, const metadata::partition& state) const;
  std::uint64_t size_of(const topic_partition& name) const;
  std::vector<directories::free_space>& spaces();
  void count_promises();
  void apply_cordons();
  bool report_cordon();

  void begin_move(const topic_partition& name, const directories::location& at);
  void drop_if_outdated(const topic_partition& name, const directories::location& at, bool is_replica);
  template <class Handle, class Request>
  void ask(const Handle& actor, caf::duration timeout, const topic_partition& name, Request request,
           void (replica_directories::*then)(const topic_partition&, move&, storage::partition_checkpoint));
  void on_copied(const topic_partition& name, move& one, storage::partition_checkpoint);
  void install(const topic_partition& name, move& one, storage::partition_checkpoint state);
  void on_installed(const topic_partition& name, move& one, storage::partition_checkpoint state);
  void on_move_failed(const topic_partition& name, move& one, const error& why);
  void end_move(const topic_partition& name);
  const replica_mover_actor& mover();
  std::string staging_of(const move& one) const;
  std::string path_of(std::size_t index) const { return board().lock()->directories()[index].path; }
  std::string label(const topic_partition& name) const;

  directory_board& board() const { return *settings_.board; }

  partition_manager_actor::pointer self_;
  supervision::supervisor& supervisor_;
  directory_settings settings_;
  node_id node_;
  const clock_port* clock_ = nullptr;
  std::shared_ptr<recovered_partitions> recovered_;
  manager_calls calls_;
  std::shared_ptr<topic_names> names_;          ///< null without files
  metadata::image_ptr image_;                   ///< null until the first one that counts
  std::set<std::size_t> failed_;                ///< directories whose failure has been handled
  std::vector<directories::free_space> spaces_; ///< by directory; measured at most once for each round of reviews
  std::set<topic_partition> due_;               ///< to review again after a pause
  std::set<topic_partition> superseded_;        ///< their stale logs go once the catalog is stored
  std::vector<metadata::report_replicas::item> reports_;
  std::map<topic_partition, move> moves_;
  std::map<std::uint64_t, supervision::child_id> installers_; ///< by move id
  std::map<topic_partition, std::uint64_t> incoming_; ///< the final sizes of replicas that are copied from a leader
  std::map<topic_partition, bool> waiting_;           ///< for their size or for room; true once that is logged
  std::set<topic_partition> resumed_;
  std::optional<std::set<topic_partition>> unassigned_; ///< see unassigned_path(); set while that file exists
  std::set<topic_partition> finished_; ///< their moves have ended, and the manager has yet to hear of it
  std::size_t recreated_ = 0;          ///< in this round
  std::uint64_t last_move_id_ = 0;
  replica_mover_actor mover_;
  std::shared_ptr<std::atomic<std::int64_t>> move_rate_ = std::make_shared<std::atomic<std::int64_t>>(INT64_MAX);
  bool is_timer_set_ = false;
  bool is_catalog_failing_ = false;
};

} // namespace troupe
