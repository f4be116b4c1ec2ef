// A journal on a volume of its own: finds it, refuses one that lacks acknowledged records, and moves it.
#pragma once

#include "runtime/storage/journal/journal.hpp"

namespace troupe::storage {

struct journal_wish {
  std::string volume;                   ///< empty: the journal belongs in the data directory
  std::array<std::uint8_t, 16> token{}; ///< random; names a new folder, so that no earlier one passes for it
  bool takes_lock = true;               ///< false if this process holds the folder's lock already
};

struct placed_journal {
  journal_options options;         ///< with the folder and the anchor
  std::shared_ptr<file_lock> lock; ///< of the folder on the volume; may be null
};

/// `options.directory` is `journal/` in a data directory that this process has locked. After a crash at any point, the
/// next call finds the whole journal. errc::invalid_argument: the volume is missing, empty, stale, newer or foreign,
/// and nothing was changed. A copy of a data directory gets a copy of the journal.
result<placed_journal> place_journal(file_system& fs, journal_options options, const journal_wish& wish);

/// Where the journal of a data directory is, for reading. errc::invalid_argument: its folder is not there.
result<std::string> find_journal(file_system& fs, const journal_options& options);
/// errc::invalid_argument if place_journal() would refuse what that folder has. Changes nothing.
result<void> check_journal_volume(file_system& fs, const journal_options& options);

/// The folders on a volume whose data directory is gone, or has another journal by now.
std::vector<std::string> orphaned_journals(file_system& fs, const std::string& volume);

/// Whether the folder has a journal file. A journal that was ever opened keeps at least one.
result<bool> has_journal_files(const file_system& fs, const std::string& folder);

} // namespace troupe::storage
