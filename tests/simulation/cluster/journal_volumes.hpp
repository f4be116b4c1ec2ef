// Journals on a volume of their own: where they are, when they move, and what a bad volume must not pass for.
#pragma once

#include "config/node_options.hpp"
#include "runtime/simulated/simulated_file_system.hpp"

namespace troupe::simulation::cluster {

/// The folder with the journal of a data directory. Costs no operation.
std::string journal_folder(const test::simulated_file_system& disk, const std::string& directory);

/// One node's choice of the journal's place, from one start to the next.
class journal_volumes {
public:
  explicit journal_volumes(std::uint64_t seed) : random_(seed) {}

  /// The option journal_directory for the next start.
  std::string draw(const test::simulated_file_system& disk);
  /// The path that a journal file would have in its data directory.
  static std::string path_at_home(const test::simulated_file_system& disk, const config::node_options& node,
                                  const std::string& path);

  /// Takes a snapshot of the volume.
  void started(const test::simulated_file_system& disk);
  /// The first directory's journal has a new group with entries.
  void written() { is_snapshot_behind_ = true; }
  /// Unless the node has stopped in order, its anchor may lack the last groups.
  void forget_snapshot() { snapshot_.reset(); }
  /// Opens a copy of the stopped node's disk with a missing, empty, foreign or stale volume. Returns what was wrong.
  std::string try_bad_volume(const test::simulated_file_system& disk, const config::node_options& node);

private:
  random_source random_;
  bool has_volume_ = true;
  std::unique_ptr<test::simulated_file_system> snapshot_;
  bool is_snapshot_behind_ = false;
};

} // namespace troupe::simulation::cluster
