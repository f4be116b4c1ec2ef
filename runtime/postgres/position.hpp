// Places in PostgreSQL's write-ahead log (WAL), and in the stream of changes that is decoded from it.
#pragma once

#include "runtime/base/named.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::postgres {

/// A log sequence number: the offset of a byte in the WAL.
using lsn = named<struct lsn_tag, std::uint64_t>;

/// As PostgreSQL writes it, such as 0/16B3748.
std::string lsn_text(lsn at);
std::optional<lsn> parse_lsn(std::string_view text);

/// The place of the next record. A change has no LSN that would do: one COPY writes many rows with the same one.
struct stream_position {
  /// Every transaction that committed before it is sent.
  lsn commit;
  /// So many changes of the transaction that commits exactly there are sent too, counted before any filter.
  std::uint64_t changes = 0;
  /// The next change is one of a key, and its tombstone is sent.
  bool is_after_tombstone = false;

  bool is_inside_transaction() const { return changes > 0 || is_after_tombstone; }
  friend auto operator<=>(const stream_position&, const stream_position&) = default;
};

/// The header postgres.position, which sorts as text. Changes count from 1, and a row of a snapshot has 0.
std::string position_header(lsn commit, std::uint64_t change);

} // namespace troupe::postgres
