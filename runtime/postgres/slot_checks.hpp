// Whether a server and a replication slot can continue exactly where a source has stopped. PostgreSQL itself starts a
// stream wherever the slot is, and skips a gap without an error.
#pragma once

#include "runtime/postgres/source_state.hpp"

namespace troupe::postgres {

struct server_identity {
  std::string system_id;
  std::uint32_t timeline = 0;
  lsn wal_end{};
  /// The history file of the timeline. It is needed only if that is not the stored one.
  std::string history{};
};

struct slot_description {
  std::string name;
  bool exists = false;
  bool is_for_this_database = true; ///< and for pgoutput
  bool is_invalidated = false;
  lsn confirmed{};     ///< 0 while it is being created
  lsn retained_from{}; ///< 0 if it holds no WAL

  std::int64_t retained_bytes(lsn wal_end) const;
};

// These are for a source with a position. They return why it cannot continue, or nothing if it can.
std::optional<std::string> check_server(const server_identity& server, const source_state& state,
                                        const table_states& tables);
std::optional<std::string> check_slot(const slot_description& slot, const stream_position& position);

/// What may fill the database's disk.
std::vector<std::string> slot_warnings(const slot_description& slot, lsn wal_end, bool is_retention_limited);

/// 0 if `from` is not before `to`.
std::int64_t bytes_between(lsn from, lsn to);

} // namespace troupe::postgres
