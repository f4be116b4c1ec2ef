#include "actors/builtin/postgres/source_catalog.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::builtin {

namespace {

using postgres::quoted_literal;
using postgres::table_definition;

// Each query continues a WITH clause that defines `wanted(number, id)`, or the like.

constexpr auto tables_query = R"(
SELECT wanted.number, c.oid,
       CASE WHEN c.relkind NOT IN ('r', 'p') THEN 'other' WHEN c.relispartition THEN 'partition'
            WHEN c.relpersistence <> 'p' THEN 'unlogged' WHEN c.relkind = 'p' THEN 'partitioned' ELSE 'plain' END,
       NOT i.indimmediate,
       (SELECT string_agg(DISTINCT opcnamespace::regnamespace::text, ', ') FROM pg_opclass WHERE oid = ANY (i.indclass)),
       p.oid || ':' || CASE WHEN p.puballtables THEN 0 ELSE coalesce(by_schema.oid, by_table.oid) END,
       by_table.prqual IS NOT NULL OR by_table.prattrs IS NOT NULL,
       has_schema_privilege(s.oid, 'USAGE'), row_security_active(c.oid)
FROM wanted
JOIN pg_namespace s ON s.nspname = wanted.schema_name
JOIN pg_class c ON c.relnamespace = s.oid AND c.relname = wanted.table_name
LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisprimary
LEFT JOIN pg_publication p ON p.pubname = wanted.publication
LEFT JOIN pg_publication_rel by_table ON by_table.prpubid = p.oid AND by_table.prrelid = c.oid
LEFT JOIN pg_publication_namespace by_schema ON by_schema.pnpubid = p.oid AND by_schema.pnnspid = s.oid)";

/// The columns of a key come in its order.
constexpr auto columns_query = R"(
SELECT wanted.number, a.attname, a.attnum, a.atttypid,
       format_type(a.atttypid, a.atttypmod) || coalesce(' COLLATE ' || nullif(a.attcollation, 0)::regcollation, ''),
       a.attgenerated, a.attstorage <> 'p', has_column_privilege(a.attrelid, a.attnum, 'SELECT'),
       array_position((i.indkey::int2[])[0:i.indnkeyatts - 1], a.attnum) AS place_in_key
FROM wanted
JOIN pg_attribute a ON a.attrelid = wanted.id AND a.attnum > 0 AND NOT a.attisdropped
LEFT JOIN pg_index i ON i.indrelid = wanted.id AND i.indisprimary
ORDER BY place_in_key)";

/// pg_relation_filenode() sees the present, also in a transaction whose snapshot has an older pg_class.
constexpr auto parts_query = R"(,
parts(number, id) AS (
  SELECT number, id FROM wanted
  UNION ALL
  SELECT number, inhrelid FROM parts JOIN pg_inherits ON inhparent = parts.id
  JOIN pg_class child ON child.oid = inhrelid AND child.relispartition)
SELECT number, format('%I.%I', s.nspname, c.relname), c.relreplident, c.reltoastrelid <> 0,
       c.relfilenode <> coalesce(pg_relation_filenode(c.oid), 0)
FROM parts JOIN pg_class c ON c.oid = parts.id JOIN pg_namespace s ON s.oid = c.relnamespace
ORDER BY c.relispartition, 2)";

/// Follows domains and arrays down to a type that is neither.
constexpr auto types_query = R"(,
chain(start, id, levels) AS (
  SELECT id, id, 0 FROM wanted
  UNION ALL
  SELECT start, CASE WHEN typtype = 'd' THEN typbasetype ELSE typelem END, levels + (typtype <> 'd')::int
  FROM chain JOIN pg_type t ON t.oid = chain.id WHERE typtype = 'd' OR typoutput = 'array_out'::regproc)
SELECT start, id, levels, typdelim
FROM chain JOIN pg_type t ON t.oid = chain.id WHERE typtype <> 'd' AND typoutput <> 'array_out'::regproc)";

postgres::oid oid_in(const postgres_rows& rows, int row, int column) {
  return postgres::oid{static_cast<std::uint32_t>(rows.integer(row, column))};
}

std::string with_wanted_ids(const std::vector<postgres::oid>& ids) {
  return "WITH RECURSIVE wanted(id, number) AS (SELECT * FROM unnest('{"
         + strings::join(ids, ",", &postgres::oid::value) + "}'::oid[]) WITH ORDINALITY)";
}

/// The first column of each query counts the tables from 1.
table_definition& table_in(const postgres_rows& rows, int row, std::vector<table_definition>& tables) {
  return tables.at(static_cast<std::size_t>(rows.integer(row, 0) - 1));
}

void read_publication_definition(postgres_connection& database, postgres::source_catalog& catalog) {
  auto& publication = catalog.publication;
  const auto rows =
      database.execute("SELECT current_user, p.oid IS NOT NULL, NOT (pubinsert AND pubupdate AND pubdelete AND "
                       "pubtruncate), pubviaroot, "
                       "to_jsonb(p) ->> 'pubgencols' = 's' FROM (SELECT) one LEFT JOIN pg_publication p ON pubname = "
                       + quoted_literal(publication.name));
  catalog.role = rows.text(0, 0);
  publication.exists = rows.is_true(0, 1);
  publication.has_all_operations = !rows.is_true(0, 2);
  publication.publishes_via_root = rows.is_true(0, 3);
  if (rows.value(0, 4))
    publication.publishes_generated_columns = rows.is_true(0, 4);
}

void read_table_definitions(postgres_connection& database, postgres::source_catalog& catalog) {
  using enum postgres::table_kind;
  static const std::map<std::string, postgres::table_kind> kinds{{"plain", plain},
                                                                 {"partitioned", partitioned},
                                                                 {"partition", partition},
                                                                 {"unlogged", unlogged},
                                                                 {"other", other}};
  std::vector<std::string> wanted;
  for (const auto& table : catalog.tables)
    wanted.push_back('(' + std::to_string(wanted.size() + 1) + ", " + quoted_literal(table.wanted.name.schema) + ", "
                     + quoted_literal(table.wanted.name.table) + ", " + quoted_literal(catalog.publication.name) + ')');
  const auto rows = database.execute("WITH wanted(number, schema_name, table_name, publication) AS (VALUES "
                                     + strings::join(wanted, ", ") + ')' + tables_query);
  for (int row = 0; row < rows.size(); ++row) {
    auto& table = table_in(rows, row, catalog.tables);
    table.id = oid_in(rows, row, 1);
    table.kind = kinds.at(rows.text(row, 2));
    table.is_key_deferrable = rows.is_true(row, 3);
    table.key_operator_schemas = rows.text(row, 4);
    table.membership = rows.text(row, 5);
    table.is_filtered = rows.is_true(row, 6);
    table.can_use_schema = rows.is_true(row, 7);
    table.has_row_security = rows.is_true(row, 8);
  }
}

void add_column_definitions(const postgres_rows& rows, std::vector<table_definition>& tables) {
  for (int row = 0; row < rows.size(); ++row) {
    postgres::column_definition column{.name = rows.text(row, 1),
                                       .number = static_cast<int>(rows.integer(row, 2)),
                                       .type = oid_in(rows, row, 3),
                                       .cast = rows.text(row, 4),
                                       .can_be_toasted = rows.is_true(row, 6),
                                       .is_readable = rows.is_true(row, 7)};
    if (const auto how = rows.text(row, 5); !how.empty())
      column.generated = how == "s" ? postgres::generation::stored : postgres::generation::on_read;
    auto& table = table_in(rows, row, tables);
    if (rows.value(row, 8))
      table.key.push_back(column);
    table.columns.push_back(std::move(column));
  }
  for (auto& table : tables)
    std::ranges::sort(table.columns, {}, &postgres::column_definition::number);
}

void add_table_parts(const postgres_rows& rows, std::vector<table_definition>& tables) {
  for (int row = 0; row < rows.size(); ++row)
    table_in(rows, row, tables)
        .parts.push_back({.quoted_name = rows.text(row, 1),
                          .identity = static_cast<postgres::replica_identity>(rows.text(row, 2)[0]),
                          .has_toast_table = rows.is_true(row, 3),
                          .is_rewritten = rows.is_true(row, 4)});
}

} // namespace

postgres::source_catalog read_source_catalog(postgres_connection& database, const std::string& publication,
                                             const std::vector<postgres::wanted_table>& tables) {
  postgres::source_catalog catalog{.role = {}, .publication = {.name = publication}};
  for (const auto& wanted : tables)
    catalog.tables.push_back({.wanted = wanted});
  read_publication_definition(database, catalog);
  read_table_definitions(database, catalog);
  std::vector<postgres::oid> ids;
  for (const auto& table : catalog.tables)
    ids.push_back(table.id);
  add_column_definitions(database.execute(with_wanted_ids(ids) + columns_query), catalog.tables);
  add_table_parts(database.execute(with_wanted_ids(ids) + parts_query), catalog.tables);
  return catalog;
}

void read_column_types(postgres_connection& database, const std::vector<postgres::relation::column>& columns,
                       postgres::type_map& known) {
  std::vector<postgres::oid> ids;
  for (const auto& column : columns)
    if (!known.contains(column.type))
      ids.push_back(column.type);
  if (ids.empty())
    return;
  const auto rows = database.execute(with_wanted_ids(ids) + types_query);
  for (int row = 0; row < rows.size(); ++row)
    known[oid_in(rows, row, 0)] = {.scalar = postgres::kind_of(oid_in(rows, row, 1)),
                                   .array_levels = static_cast<int>(rows.integer(row, 2)),
                                   .delimiter = rows.text(row, 3)[0]};
}

} // namespace troupe::builtin
