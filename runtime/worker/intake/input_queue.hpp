// The batches of a stream in the order in which they are handled, and the position in each input. Pure.
#pragma once

#include "runtime/worker/intake/batch_cursor.hpp"

#include <deque>

namespace troupe::worker {

class input_queue {
public:
  struct entry {
    batch_cursor cursor;
    batch_cursor at_commit;
    std::optional<std::uint64_t> batch_id{}; ///< to release
    bool is_revoked = false;
    bool is_end = false; ///< of the input, for now
  };

  void add(const batch_cursor& first, std::optional<std::uint64_t> batch_id, bool is_revoked = false);
  void add_end(const client::named_partition& input, offset next);
  /// Drops the records and positions of all other partitions.
  void retain(const client::partition_set& partitions);

  /// The first entry that is not handled; null if there is none.
  entry* current() { return next_ < entries_.size() ? &entries_[next_] : nullptr; }
  void leave_current() { ++next_; }
  void leave_all() { next_ = entries_.size(); }
  /// Everything before the cursor is handled. False if that was known.
  bool note_position(const batch_cursor& cursor);
  bool note_position(const client::named_partition& input, client::group_offset now);
  const client::offset_map& positions() const noexcept { return positions_; }

  /// The first entry that is neither handled nor prepared; null if there is none.
  const entry* unprepared();
  void leave_unprepared() { ++next_unprepared_; }

  /// Forgets the handled entries, so rewind() cannot reach them. Returns their batches.
  std::vector<std::uint64_t> release_handled();
  /// The positions are committed.
  void committed();
  /// Goes back to the last commit.
  void rewind();

private:
  std::deque<entry> entries_; ///< bounded by the consumer's credit
  std::size_t next_ = 0;
  std::size_t next_unprepared_ = 0;
  client::offset_map positions_;
  client::offset_map committed_;
};

} // namespace troupe::worker
