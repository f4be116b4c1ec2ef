// The two connections of a source, and what it does with replication slots.
#pragma once

#include "actors/builtin/postgres/connection.hpp"
#include "runtime/postgres/slot_checks.hpp"

#include <troupe/context.hpp>

namespace troupe::builtin {

/// Throws postgres_error unless the value is an LSN.
postgres::lsn lsn_in(const postgres_rows& rows, int column);

class source_database {
public:
  /// Both connections have `own_slot` as their application_name, by which a successor finds them. Throws
  /// needs_operator for a pooler, and outage for a standby.
  source_database(const postgres_access& access, const node_permissions& node, const std::string& own_slot,
                  context& in);

  /// For checks, also while the other connection is busy.
  postgres_connection& queries() { return queries_; }
  /// For snapshots and the stream.
  postgres_connection& replication() { return replication_; }

  /// Needs an idle replication connection. It has the history if the timeline is after `known_timeline`.
  postgres::server_identity identify(std::uint32_t known_timeline);
  /// The end of what is flushed, and can thus be streamed.
  postgres::lsn wal_end();
  bool is_retention_limited();
  postgres::slot_description describe_slot(const std::string& name);

  /// The other server processes of this source, and the one that holds one of these slots.
  std::vector<std::string> find_rivals(const std::vector<std::string>& slots);
  /// Waits until they have ended. It spares a later process with the same id.
  void terminate(const std::vector<std::string>& rivals);
  /// Only if it is still as described, because a successor of this instance may have replaced it.
  void drop_unchanged_slot(const postgres::slot_description& slot);
  void drop_slot(const std::string& name);
  /// Sends the command, whose result has the slot's first LSN in its column 1. It waits for all open transactions.
  void start_creating_slot(const std::string& name);
  void copy_slot(const std::string& from, const std::string& to);

private:
  postgres_connection queries_;
  postgres_connection replication_;
  bool has_failover_slots_ = false; ///< from PostgreSQL 17, which then copies a slot to its standbys
};

} // namespace troupe::builtin
