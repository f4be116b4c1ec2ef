// A journal on a volume of its own. It is there only while its node runs, and after a crash: a start moves it to the
// volume, and an orderly stop moves it back into the data directory. See docs/design/storage.md.
#pragma once

#include "runtime/storage/journal/journal.hpp"

namespace troupe::storage {

struct journal_wish {
  std::string volume;                   ///< empty: the journal belongs in the data directory
  std::array<std::uint8_t, 16> token{}; ///< random; names a new folder, so that no earlier one passes for it
  /// Is told what is missing if the journal does not match the data directory, before the evidence is overwritten.
  std::function<result<void>(const std::string&)> on_mismatch = [](const std::string&) { return result<void>{}; };
};

/// Returns `options` with the journal's folder and anchor. `options.directory` is `journal/` in a data directory that
/// this process has locked. After a crash at any point, the next call finds the whole journal. A journal that does not
/// match, or that belongs to the original of a copied data directory, is copied and left as it is.
/// errc::invalid_argument: no journal of this data directory is on the volume, and nothing was changed.
result<journal_options> place_journal(file_system& fs, journal_options options, const journal_wish& wish);

/// After the last write to a journal with an anchor: moves it back into its data directory.
result<void> leave_journal_volume(file_system& fs, journal_options options);

struct found_journal {
  std::string folder;
  std::string mismatch{}; ///< what is missing, if it is older or newer than its data directory
};

/// The journal that place_journal() would use. Changes nothing. errc::invalid_argument: there is none on the volume.
result<found_journal> find_journal(file_system& fs, const journal_options& options, const std::string& volume = {});

/// The folders on a volume whose data directory is not visible, or has another journal by now.
std::vector<std::string> orphaned_journals(file_system& fs, const std::string& volume);

/// Whether the folder has a journal file. A journal that was ever opened keeps at least one.
result<bool> has_journal_files(const file_system& fs, const std::string& folder);

} // namespace troupe::storage
