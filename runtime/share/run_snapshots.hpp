// Stores and restores a run_table. A write has only the runs that have changed since an occasional snapshot, so that
// its size does not follow the number of waiting records.
//
// Locks and delays are not stored. Dead runs are in every write, so that has_dead_records() needs no snapshot.
#pragma once

#include "runtime/share/run_table.hpp"

namespace troupe::share {

class run_snapshots {
public:
  /// Fills an empty table. Error: malformed.
  result<void> restore(run_table& into, read_cursor runs, const std::optional<std::string>& snapshot,
                       const window_context& context);
  /// Nothing: the last one still serves. Empty: the last one is no longer needed.
  std::optional<std::string> take_snapshot(run_table& table);
  /// The runs, with references to the last snapshot.
  static std::string encode_changes(const run_table& table);

private:
  bool has_snapshot_ = false; ///< the coordinator has one, or gets it with the next write
};

} // namespace troupe::share
