// The messages of logical replication with the plugin pgoutput, in version 1 of its protocol. In that version, whole
// transactions arrive in the order of their commits.
#pragma once

#include "runtime/postgres/position.hpp"

#include <troupe/error.hpp>

#include <variant>
#include <vector>

namespace troupe::postgres {

/// The id of a table or a type in the catalog.
using oid = named<struct oid_tag, std::uint32_t>;

struct cell {
  /// An update does not repeat an `unchanged` value that TOAST has moved out of its row.
  enum class kind : std::uint8_t { null, unchanged, text };

  kind is = kind::null;
  std::string_view text{}; ///< in the bytes that were decoded
};

using tuple = std::vector<cell>;

enum class operation : std::uint8_t { snapshot, insert, update, erase };

/// The value of the header postgres.op.
std::string_view name_of(operation what);

/// A table's REPLICA IDENTITY, which chooses the columns of the old row in an update or a delete.
enum class replica_identity : char { primary_key = 'd', full = 'f', index = 'i', nothing = 'n' };

struct keepalive {
  lsn sent_until; ///< every transaction that committed before it was sent
};

struct transaction_begin {
  lsn commit;
  std::int64_t committed_ms = 0; ///< since 1970
};

struct transaction_commit {
  lsn end; ///< after the record of the commit
};

/// Comes before the first change of a table, and again whenever its definition may have changed.
struct relation {
  struct column {
    std::string name;
    oid type;
    bool is_in_identity = false;
  };

  oid table;
  replica_identity identity = replica_identity::primary_key;
  std::vector<column> columns{};
};

struct row_change {
  operation what = operation::insert;
  oid table;
  tuple before{}; ///< empty in an insert, and in an update that leaves an identity other than FULL as it is
  tuple after{};  ///< empty in a delete
};

struct truncation {
  std::vector<oid> tables;
};

/// The name of a type, or the origin of a transaction.
struct annotation {};

using stream_message =
    std::variant<keepalive, transaction_begin, transaction_commit, relation, row_change, truncation, annotation>;

/// One CopyData message of the server. Error: malformed.
result<stream_message> decode_stream_message(std::string_view data);

/// Tells the server that it may forget every transaction that committed before `confirmed`.
std::string encode_status(lsn confirmed, std::int64_t now_ms);

} // namespace troupe::postgres
