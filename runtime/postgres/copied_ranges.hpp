// Which keys of a table were copied from which snapshot, and so which changes the copy already has.
//
// A copy goes in the order of the keys. After an interruption, it continues after the last key with a newer snapshot:
//
//     keys        ......... k1 | ......... k2 | ..........
//     snapshot       LSN 100   |    LSN 250   |   LSN 400
//
// A change that committed at 300 is news for the keys up to k2, and is already in the rows after it.
#pragma once

#include "runtime/postgres/row_format.hpp"

namespace troupe::postgres {

struct copied_range {
  lsn snapshot;                         ///< has every transaction that committed before it
  std::optional<key_values> last_key{}; ///< nothing: the range goes to the end of the table

  friend bool operator==(const copied_range&, const copied_range&) = default;
};

struct copied_ranges {
  /// Ascending in both snapshots and keys. Only the last can lack its last key.
  std::vector<copied_range> ranges{};

  bool is_complete() const { return !ranges.empty() && !ranges.back().last_key; }
  /// Notes that the copy has reached this key, or the end.
  void extend(lsn snapshot, std::optional<key_values> last_key);

  // These are for a complete copy.
  /// Whether the copy has the effects of a transaction on all keys.
  bool includes(lsn commit) const { return commit < ranges.front().snapshot; }
  /// Otherwise, the last key for which the transaction is news. Null if it is for all.
  const key_values* last_key_without(lsn commit) const;

  friend bool operator==(const copied_ranges&, const copied_ranges&) = default;
};

/// The columns that copy_statement() returns.
std::vector<relation::column> copied_columns(const table_definition& table);
/// A query that takes the lock of a copy, and returns nothing.
std::string lock_statement(const table_definition& table);
/// The COPY of the rows that an incomplete copy lacks. It needs key_search_path().
std::string copy_statement(const table_definition& table, const copied_ranges& copied);
/// A query with a row for each key: whether it is at most `last_key`. Only PostgreSQL knows the collation. It needs
/// key_search_path().
std::string comparison_statement(const table_definition& table, const key_values& last_key,
                                 const std::vector<const key_values*>& keys);
/// Lets the statements that follow in its transaction find the operators of the key's types.
std::string key_search_path(const table_definition& table);

} // namespace troupe::postgres
