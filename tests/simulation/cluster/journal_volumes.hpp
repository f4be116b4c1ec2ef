// Journals on a volume of their own: where they are, when they move, and what a bad volume must not pass for.
#pragma once

#include "runtime/simulated/simulated_file_system.hpp"
#include <troupe/node_options.hpp>

namespace troupe::simulation::cluster {

/// The folder with the journal of a data directory. Costs no operation.
std::string journal_folder(const test::simulated_file_system& disk, const std::string& directory);

/// A copy of `data` in which the journal volume is that of `journal`.
std::unique_ptr<test::simulated_file_system> with_journal_volume(const test::simulated_file_system& data,
                                                                 const test::simulated_file_system& journal);

/// One node's choice of the journal's place, from one start to the next.
class journal_volumes {
public:
  explicit journal_volumes(std::uint64_t seed) : random_(seed) {}

  /// The option journal_directory for the next start.
  std::string draw(const test::simulated_file_system& disk);
  /// The path that a journal file would have in its data directory.
  static std::string path_at_home(const test::simulated_file_system& disk, const config::node_options& node,
                                  const std::string& path);

  /// Opens a copy of the stopped node's disk with a missing, empty or foreign volume. Returns what was wrong.
  std::string try_bad_volume(const test::simulated_file_system& disk, const config::node_options& node);
  /// Returns what is wrong with the disk of a node that has just stopped in order.
  static std::string check_stopped(const test::simulated_file_system& disk, const config::node_options& node);

  /// Takes a snapshot of both volumes. Opens the data volume of this one with the journal volume of the previous one,
  /// and the other way round. Returns what was wrong.
  std::string take_snapshot(const test::simulated_file_system& disk, const config::node_options& node);
  /// The first directory's journal has written this group.
  void written(std::string_view group);
  void forget_snapshot() { snapshot_.reset(); }

private:
  random_source random_;
  bool has_volume_ = true;
  std::unique_ptr<test::simulated_file_system> snapshot_;
  bool has_truncated_ = false; ///< since that snapshot
};

} // namespace troupe::simulation::cluster
