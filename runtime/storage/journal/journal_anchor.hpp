// The anchor is the file in a data directory that says where its journal is, and which part of it the directory needs.
// It exists only while the journal is on another volume, or is being moved. Its grammar is in docs/design/formats.md.
#pragma once

#include "runtime/storage/journal/journal.hpp"

#include <atomic>
#include <mutex>

namespace troupe::storage {

struct journal_place {
  /// Stands for `journal/` in the data directory, which keeps its meaning when that directory is mounted elsewhere.
  static constexpr std::string_view inside = ".";

  std::string folder{inside};
  std::string leftover;       ///< the unfinished target of a move, or its finished source; empty: none
  std::uint64_t sequence = 0; ///< the journal has had a durable group with this number
  std::uint32_t session = 0;  ///< this data directory has opened it at most so often; 0: not known
  std::uint64_t oldest = 0;   ///< the checkpoint has all batches of the journal files below this one; 0: not known
  std::uint64_t inode = 0;    ///< of the `journal/` that this was written to; 0: not known

  friend bool operator==(const journal_place&, const journal_place&) = default;
};

/// The whole file. errc::too_large: the paths are too long.
result<std::string> encode_anchor(const journal_place& place, const std::array<std::uint8_t, 16>& directory_id);
/// Nothing if both of its slots are corrupt.
std::optional<journal_place> decode_anchor(std::string_view file);

/// `home` is `journal/` in the data directory.
std::string anchor_path(const std::string& home);
/// Without an anchor, the journal is inside. errc::corrupt, errc::io_error.
result<journal_place> read_anchor(file_system& fs, const std::string& home);

/// Keeps the anchor of an open journal up to date. Thread-safe.
class journal_anchor {
public:
  /// The file holds `place`. `lock` is that of the journal's folder.
  journal_anchor(file_system& fs, std::string home, journal_place place, std::unique_ptr<file_lock> lock);

  /// Before the journal is opened for that session. Durable on success.
  result<void> begin_session(std::uint32_t session);
  /// That group is durable. Never blocks.
  void note(journal_sequence sequence) noexcept { noted_ = sequence.value(); }
  /// The checkpoint has all batches of the files below `oldest`. Returns the oldest file that the stored anchor still
  /// needs, which must not be recycled. Never blocks.
  journal_file_number release_below(journal_file_number oldest) noexcept;
  /// Makes what was noted and released durable. Blocks.
  result<void> store();
  /// For one caller, a few times a second: stores, and checks that the journal's folder is still there. Blocks.
  void tend();
  /// errc::io_error once tend() has failed, although writes to open files may still succeed. Never blocks.
  result<void> health() const { return has_failed_ ? fail(errc::io_error, failure_) : result<void>{}; }
  /// After the journal's last write. Stores for the last time, and unlocks the folder.
  result<void> close();

  const std::string& home() const noexcept { return home_; }

private:
  result<void> store_locked();
  result<void> write_slot(const journal_place& place);

  file_system& fs_;
  const std::string home_;
  std::atomic<std::uint64_t> noted_{0};
  std::atomic<std::uint64_t> released_{0};
  std::atomic<std::uint64_t> stored_oldest_;
  std::string failure_; ///< set once, before has_failed_
  std::atomic<bool> has_failed_{false};
  std::mutex mutex_; ///< guards all that follows
  journal_place stored_;
  std::optional<std::size_t> next_slot_;
  std::unique_ptr<file_lock> lock_;
  bool is_closed_ = false;
};

} // namespace troupe::storage
