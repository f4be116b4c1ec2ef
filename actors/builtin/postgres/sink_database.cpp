#include "actors/builtin/postgres/sink_database.hpp"

#include "runtime/postgres/sink_batch.hpp"
#include "runtime/postgres/sink_statements.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

namespace {

/// All settings end with the transaction, so a pooler may give the next one to another session. The timeouts free the
/// locks of a frozen instance. A commit that the server could still lose must not be reported to Troupe.
constexpr auto sink_transaction_start = R"(
  BEGIN ISOLATION LEVEL READ COMMITTED;
  SET LOCAL statement_timeout = '20s';
  SET LOCAL idle_in_transaction_session_timeout = '20s';
  SET LOCAL IntervalStyle = postgres;
  SET CONSTRAINTS ALL IMMEDIATE;
  SELECT set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off';)";

constexpr auto positions_columns = " (run text PRIMARY KEY, actor text NOT NULL, instance integer NOT NULL, "
                                   "epoch bigint NOT NULL, positions jsonb NOT NULL, written_at timestamptz NOT NULL)";

constexpr auto target_table_query = R"(
  SELECT n.nspname, c.relname, c.relkind IN ('r', 'p'), c.relpersistence <> 'p',
         EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND NOT indimmediate),
         has_table_privilege(c.oid, 'INSERT'),
         has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'UPDATE'),
         EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND confrelid = c.oid)
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.oid = to_regclass($1))";

constexpr auto target_columns_query = R"(
  SELECT a.attname, format_type(a.atttypid, -1), t.typoutput::text, coalesce(k.place, 0),
         a.attgenerated <> '', a.attidentity = 'a',
         (a.attnotnull OR t.typnotnull) AND NOT a.atthasdef AND a.attidentity = '' AND t.typdefault IS NULL,
         NOT a.attnotnull, coalesce((SELECT typoutput::text FROM pg_type WHERE oid = t.typelem), ''),
         coalesce((SELECT format('OPERATOR(%s.%s)', o.oprnamespace::regnamespace, o.oprname) FROM pg_opclass c
                   JOIN pg_amop ON (amopfamily, amoplefttype, amoprighttype) = (c.opcfamily, c.opcintype, c.opcintype)
                   JOIN pg_operator o ON o.oid = amopopr WHERE c.oid = k.class AND amopstrategy = 3 AND oprname = '='), '=')
  FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
  LEFT JOIN pg_index i ON i.indrelid = a.attrelid AND i.indisprimary
  LEFT JOIN unnest(i.indkey::int2[], i.indclass::oid[]) WITH ORDINALITY AS k(number, class, place)
         ON k.number = a.attnum AND k.place <= i.indnkeyatts
  WHERE a.attrelid = to_regclass($1) AND a.attnum > 0 AND NOT a.attisdropped
  ORDER BY a.attnum)";

constexpr std::string_view insufficient_privilege = "42501";

postgres_session sink_session(context& in) {
  return {.application_name = "troupe " + in.name(), .on_wait = [in]() mutable { in.renew(); }};
}

} // namespace

sink_database::sink_database(const postgres_access& access, const node_permissions& node, postgres::target_needs needs,
                             context& in)
    : connection_(access, node, sink_session(in)), needs_(std::move(needs)), run_(in.run_id()), actor_(in.name()),
      instance_(in.instance()) {}

std::vector<postgres::target_column> sink_database::describe_columns() {
  const auto found = connection_.execute(target_columns_query, {needs_.name.quoted()});
  std::vector<postgres::target_column> columns;
  for (int row = 0; row < found.size(); ++row)
    columns.push_back({.name = found.text(row, 0),
                       .sql_type = found.text(row, 1),
                       .type = postgres::target_type_of(found.text(row, 2), found.text(row, 8)),
                       .key_position = static_cast<int>(found.integer(row, 3)),
                       .is_generated = found.is_true(row, 4),
                       .is_fixed_identity = found.is_true(row, 5),
                       .is_required = found.is_true(row, 6),
                       .is_nullable = found.is_true(row, 7),
                       .equality = found.text(row, 9)});
  return columns;
}

std::optional<postgres::target_description> sink_database::describe_table() {
  try {
    const auto found = connection_.execute(target_table_query, {needs_.name.quoted()});
    if (found.empty())
      return std::nullopt;
    postgres::target_table described{{found.text(0, 0), found.text(0, 1)}, describe_columns(), found.is_true(0, 7)};
    return postgres::target_description{.table = std::move(described),
                                        .is_table = found.is_true(0, 2),
                                        .is_unlogged = found.is_true(0, 3),
                                        .is_key_deferrable = found.is_true(0, 4),
                                        .may_insert = found.is_true(0, 5),
                                        .may_read_and_update = found.is_true(0, 6)};
  } catch (const postgres_error& thrown) {
    if (thrown.sqlstate() != insufficient_privilege)
      throw;
    throw needs_operator{std::string{thrown.what()} + "; run: GRANT USAGE ON SCHEMA "
                         + postgres::quoted_name(needs_.name.schema) + " TO " + postgres::quoted_name(needs_.role)};
  }
}

void sink_database::read_table() {
  auto found = describe_table();
  if (const auto problem = postgres::target_problem(found, needs_))
    throw needs_operator{*problem};
  table_ = std::move(found.value().table);
}

std::string sink_database::positions_table() const {
  return postgres::table_name{table().name().schema, "troupe_positions"}.quoted();
}

void sink_database::require_positions_table() {
  const auto name = positions_table();
  const auto found = connection_.execute(
      "SELECT id IS NOT NULL, has_schema_privilege($2, 'CREATE'), has_table_privilege(id, 'SELECT') AND "
      "has_table_privilege(id, 'INSERT') AND has_table_privilege(id, 'UPDATE') FROM to_regclass($1) AS id",
      {name, table().name().schema});
  const auto exists = found.is_true(0, 0);
  const auto may_create = found.is_true(0, 1);
  const auto may_write = found.is_true(0, 2);
  const auto role = postgres::quoted_name(needs_.role);
  const auto grant = "GRANT SELECT, INSERT, UPDATE ON " + name + " TO " + role;
  if (exists && !may_write)
    throw needs_operator{"role " + role + " may not write to table " + name + "; run: " + grant};
  if (!exists && !may_create)
    throw needs_operator{"role " + role + " may not create table " + name + "; run: CREATE TABLE " + name
                         + positions_columns + "; " + grant};
  if (!exists) // IF NOT EXISTS alone fails if two instances get here at once
    connection_.execute("SELECT pg_advisory_xact_lock(hashtext('troupe_positions')); CREATE TABLE IF NOT EXISTS " + name
                        + positions_columns);
}

postgres::sink_positions sink_database::claim() {
  connection_.execute(sink_transaction_start);
  read_table();
  require_positions_table();
  // No timeout ends the session of an instance that has frozen in the middle of sending a statement.
  connection_.execute(
      "SELECT pg_terminate_backend(holder.pid) FROM pg_stat_activity holder JOIN " + positions_table()
          + " own ON own.xmax = holder.backend_xid WHERE own.run = $1 AND holder.usename = current_user",
      {run_});
  const auto row =
      connection_.execute("INSERT INTO " + positions_table()
                              + " AS own VALUES ($1, $2, $3, 1, '[]', now()) ON CONFLICT (run) DO UPDATE "
                                "SET epoch = own.epoch + 1, actor = excluded.actor RETURNING epoch, positions",
                          {run_, actor_, std::to_string(instance_)});
  connection_.execute("COMMIT");
  epoch_ = row.integer(0, 0);
  auto positions = postgres::decode_sink_positions(row.text(0, 1));
  if (!positions)
    throw needs_operator{"the row of run " + run_ + " in table " + positions_table() + " is damaged: "
                         + positions.error().detail + "; run `troupe actor reset " + actor_ + " --keep-offsets`"};
  return std::move(*positions);
}

std::string sink_database::own_row() const {
  return " WHERE run = " + postgres::quoted_literal(run_) + " AND epoch = " + std::to_string(epoch_);
}

void sink_database::lose_claim() const {
  throw outage{"its row in table " + positions_table()
               + " has changed: another node has taken the instance, or the database was restored"};
}

void sink_database::check_claim() {
  if (connection_.execute("SELECT FROM " + positions_table() + own_row()).empty())
    lose_claim();
}

bool sink_database::begin() {
  const auto name = table().name().quoted();
  const auto id = postgres::quoted_literal(name) + "::regclass";
  const auto version = "concat((SELECT string_agg(attrelid || ':' || xmin, ' ' ORDER BY attnum) FROM pg_attribute "
                       "WHERE attnum > 0 AND attrelid = "
                       + id + "), ARRAY(SELECT oid FROM pg_constraint WHERE conrelid = " + id + " ORDER BY 1))";
  const auto row = connection_.execute(sink_transaction_start + ("LOCK " + name + " IN ROW EXCLUSIVE MODE; SELECT ")
                                       + version + " FROM " + positions_table() + own_row() + " FOR UPDATE");
  if (row.empty())
    lose_claim();
  savepoint_ = savepoint::none;
  if (row.text(0, 0) == table_version_)
    return false;
  table_version_ = row.text(0, 0);
  read_table();
  return true;
}

std::optional<postgres::sink_refusal> sink_database::attempt(std::span<const postgres::sink_row> rows) {
  if (savepoint_ != savepoint::empty)
    connection_.execute(savepoint_ == savepoint::none ? "SAVEPOINT part" : "RELEASE part; SAVEPOINT part");
  try {
    for (const auto& statement : postgres::sink_statements(table(), needs_.mode, rows))
      connection_.execute(statement.sql, statement.parameters);
    savepoint_ = savepoint::has_rows;
    return std::nullopt;
  } catch (const postgres_error& thrown) {
    if (thrown.sqlstate() == insufficient_privilege)
      throw needs_operator{postgres::explain_denial(thrown.what(), table().name(), needs_)};
    auto refusal = postgres::refusal_for(thrown.sqlstate(), thrown.what());
    if (!refusal)
      throw;
    connection_.execute("ROLLBACK TO part");
    savepoint_ = savepoint::empty;
    return refusal;
  }
}

void sink_database::commit(const postgres::sink_positions& positions) {
  const std::string release = savepoint_ == savepoint::none ? "" : "RELEASE part; ";
  connection_.execute(release + "UPDATE " + positions_table()
                      + " SET epoch = epoch + 1, written_at = now(), positions = "
                      + postgres::quoted_literal(postgres::encode_sink_positions(positions)) + own_row() + "; COMMIT");
  ++epoch_;
}

} // namespace troupe::builtin
