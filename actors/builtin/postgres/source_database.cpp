#include "actors/builtin/postgres/source_database.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/postgres/login_error.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

namespace {

using postgres::quoted_literal;

/// Without row security, a policy makes a copy fail instead of hiding rows. The last timeout is new in PostgreSQL 17.
constexpr auto source_session_settings =
    "SET search_path = pg_catalog; SET row_security = off; SET jit = off; SET statement_timeout = 0; "
    "SET lock_timeout = 0; SET idle_in_transaction_session_timeout = 0; SET idle_session_timeout = 0; "
    "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'transaction_timeout'";

/// Tells a process from a later one with its id. Another role's start is hidden.
constexpr auto process_identity = "concat(pid, ' ', backend_start)";

postgres_connection connect_source(const postgres_access& access, const node_permissions& node,
                                   postgres_session session) {
  postgres_connection connection{access, node, std::move(session)};
  if (connection.execute("SELECT pg_backend_pid()").integer(0, 0) != connection.announced_process_id())
    throw needs_operator{access.url + " is a connection pooler, which cannot keep a replication slot in use; "
                         + "set options.url to PostgreSQL itself"};
  connection.execute(std::string{postgres::text_settings} + source_session_settings);
  return connection;
}

std::string literal_array(const std::vector<std::string>& items) {
  return "ARRAY[" + strings::join(items, ", ", quoted_literal) + "]::text[]";
}

} // namespace

postgres::lsn lsn_in(const postgres_rows& rows, int column) {
  const auto parsed = postgres::parse_lsn(rows.text(0, column));
  if (!parsed)
    throw postgres_error{"PostgreSQL returned '" + postgres::one_line(rows.text(0, column)) + "' instead of an LSN"};
  return *parsed;
}

source_database::source_database(const postgres_access& access, const node_permissions& node,
                                 const std::string& own_slot, context& in)
    : queries_(connect_source(access, node, {.application_name = own_slot, .on_wait = [in]() mutable { in.renew(); }})),
      replication_(connect_source(
          access, node,
          {.application_name = own_slot, .on_wait = [in]() mutable { in.renew(); }, .is_replication = true})) {
  const auto server =
      queries_.execute("SELECT pg_is_in_recovery(), current_setting('server_version_num')::int >= 170000");
  if (server.is_true(0, 0))
    throw outage{access.url + " is a standby; the source waits until the URL leads to the primary"};
  has_failover_slots_ = server.is_true(0, 1);
}

postgres::server_identity source_database::identify(std::uint32_t known_timeline) {
  const auto system = replication_.execute("IDENTIFY_SYSTEM");
  postgres::server_identity server{.system_id = system.text(0, 0),
                                   .timeline = static_cast<std::uint32_t>(system.integer(0, 1)),
                                   .wal_end = lsn_in(system, 2)};
  if (known_timeline > 0 && server.timeline > known_timeline)
    server.history = replication_.execute("TIMELINE_HISTORY " + std::to_string(server.timeline)).text(0, 1);
  return server;
}

postgres::lsn source_database::wal_end() { return lsn_in(queries_.execute("SELECT pg_current_wal_flush_lsn()"), 0); }

bool source_database::is_retention_limited() {
  return queries_.execute("SHOW max_slot_wal_keep_size").text(0, 0) != "-1";
}

postgres::slot_description source_database::describe_slot(const std::string& name) {
  const auto rows = queries_.execute(
      "SELECT database = current_database() AND plugin = 'pgoutput', "
      "wal_status = 'lost' OR to_jsonb(slot) ->> 'invalidation_reason' IS NOT NULL, "
      "coalesce(confirmed_flush_lsn, '0/0'), coalesce(restart_lsn, '0/0') FROM pg_replication_slots slot "
      "WHERE slot_name = $1",
      {name});
  if (rows.empty())
    return {.name = name};
  return {.name = name,
          .exists = true,
          .is_for_this_database = rows.is_true(0, 0),
          .is_invalidated = rows.is_true(0, 1),
          .confirmed = lsn_in(rows, 2),
          .retained_from = lsn_in(rows, 3)};
}

std::vector<std::string> source_database::find_rivals(const std::vector<std::string>& slots) {
  const auto rows = queries_.execute(
      std::string{"SELECT "} + process_identity
          + " FROM pg_stat_activity WHERE pid NOT IN (pg_backend_pid(), $1) AND (usename = current_user AND "
            "application_name = ANY ("
          + literal_array(slots) + ") OR pid IN (SELECT active_pid FROM pg_replication_slots WHERE slot_name = ANY ("
          + literal_array(slots) + ")))",
      {std::to_string(replication_.announced_process_id())});
  std::vector<std::string> rivals;
  for (int row = 0; row < rows.size(); ++row)
    rivals.push_back(rows.text(row, 0));
  return rivals;
}

void source_database::terminate(const std::vector<std::string>& rivals) {
  // A process that cannot deliver its last message to a frozen client ends at the second signal.
  for (const auto* wait_ms : {"500", "5000"})
    queries_.execute(std::string{"SELECT pg_terminate_backend(pid, "} + wait_ms + ") FROM pg_stat_activity WHERE "
                     + process_identity + " = ANY (" + literal_array(rivals) + ')');
}

void source_database::drop_unchanged_slot(const postgres::slot_description& slot) {
  queries_.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots "
                   "WHERE slot_name = $1 AND coalesce(confirmed_flush_lsn, '0/0') = $2",
                   {slot.name, postgres::lsn_text(slot.confirmed)});
}

void source_database::drop_slot(const std::string& name) {
  queries_.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1", {name});
}

void source_database::start_creating_slot(const std::string& name) {
  if (queries_.execute("SHOW wal_level").text(0, 0) != "logical")
    throw outage{"the server writes no WAL for logical replication; run: ALTER SYSTEM SET wal_level = logical; and "
                 "restart PostgreSQL"};
  replication_.send("CREATE_REPLICATION_SLOT " + name + " LOGICAL pgoutput (SNAPSHOT 'nothing'"
                    + (has_failover_slots_ ? ", FAILOVER true)" : ")"));
}

void source_database::copy_slot(const std::string& from, const std::string& to) {
  queries_.execute("SELECT pg_copy_logical_replication_slot($1, $2)", {from, to});
  if (has_failover_slots_)
    replication_.execute("ALTER_REPLICATION_SLOT " + to + " (FAILOVER true)");
}

} // namespace troupe::builtin
