// Turns the messages of a replication stream into records, exactly once: it skips what was sent before its start, and
// what the copy of a table already has.
#pragma once

#include "runtime/postgres/copied_ranges.hpp"

namespace troupe::postgres {

/// Records in the order of the stream. It refers to the change_stream that has filled it.
struct change_batch {
  /// The record is sent only if its key is at most `last_key`. See comparison_statement().
  struct doubt {
    std::size_t record = 0;
    oid table;
    key_values key;
    const key_values* last_key = nullptr;
  };

  std::vector<source_record> records;
  std::vector<doubt> doubts;
};

class change_stream {
public:
  /// For a stream that was started at `start.commit`.
  change_stream(stream_position start, bool skips_truncations)
      : position_(start), skips_truncations_(skips_truncations) {}

  /// The changes of other tables only count. The copy must be complete.
  void follow(const table_definition& table, copied_ranges copied);
  /// Takes a `relation` message of a followed table, with the table's current definition.
  void describe(const relation& described, const table_definition& table, const type_map& types);

  /// Takes any message. After an error, which names its remedy, the position is before that message.
  result<void> take(stream_message& message, change_batch& batch);

  /// After the records that were returned.
  const stream_position& position() const { return position_; }
  /// Every transaction that committed before it was taken. Keepalives move it further than the position.
  lsn complete_until() const { return std::max(position_.commit, keepalive_); }
  /// Moves the position there, which frees the WAL of other tables and databases.
  void skip_idle_wal();

private:
  struct followed_table {
    wanted_table wanted;
    copied_ranges copied;
    std::optional<row_format> format{};
    bool has_usable_identity = false; ///< an old row shows the primary key
  };

  struct open_transaction {
    transaction_begin begin;
    std::uint64_t changes = 0; ///< received, including those that were skipped
  };

  result<void> on(const keepalive& alive, change_batch& batch);
  result<void> on(const transaction_begin& begin, change_batch& batch);
  result<void> on(const transaction_commit& commit, change_batch& batch);
  result<void> on(row_change& change, change_batch& batch);
  result<void> on(const truncation& truncated, change_batch& batch);
  result<void> on(const relation&, change_batch&) { return {}; }
  result<void> on(const annotation&, change_batch&) { return {}; }

  stream_position next_change() const { return {transaction_->begin.commit, transaction_->changes}; }
  void count_change();
  /// Null if the next change is no news for that table.
  const followed_table* table_for_news(oid table) const;
  void add_records(const followed_table& table, row_change& change, change_batch& batch) const;
  void add_record(const followed_table& table, oid id, source_record record, const tuple& row,
                  change_batch& batch) const;

  stream_position position_; ///< never moves back, so it is ahead while the stream repeats a transaction
  bool skips_truncations_;
  lsn keepalive_;
  std::optional<open_transaction> transaction_;
  std::map<oid, followed_table> tables_;
};

} // namespace troupe::postgres
