#include "runtime/postgres/copied_ranges.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

template <class Columns>
std::string column_list(const Columns& columns) {
  return strings::join(columns, ", ", [](const auto& column) { return quoted_name(column.name); });
}

/// The children of a table that is not partitioned are tables of their own in the stream.
std::string select_rows(const table_definition& table) {
  return "SELECT " + column_list(copied_columns(table))
         + (table.kind == table_kind::partitioned ? " FROM " : " FROM ONLY ") + table.wanted.name.quoted();
}

std::string key_literals(const table_definition& table, const key_values& key) {
  std::vector<std::string> literals;
  for (std::size_t at = 0; at < table.key.size(); ++at)
    literals.push_back(quoted_literal(key.at(at)) + "::" + table.key[at].cast);
  return strings::join(literals, ", ");
}

} // namespace

void copied_ranges::extend(lsn snapshot, std::optional<key_values> last_key) {
  if (ranges.empty() || ranges.back().snapshot != snapshot)
    ranges.push_back({.snapshot = snapshot});
  ranges.back().last_key = std::move(last_key);
}

const key_values* copied_ranges::last_key_without(lsn commit) const {
  const auto& last_key = std::prev(std::ranges::upper_bound(ranges, commit, {}, &copied_range::snapshot))->last_key;
  return last_key ? &*last_key : nullptr;
}

std::vector<relation::column> copied_columns(const table_definition& table) {
  std::vector<relation::column> columns;
  for (const auto& column : table.columns)
    if (table.is_sent(column))
      columns.push_back({.name = column.name, .type = column.type});
  return columns;
}

std::string lock_statement(const table_definition& table) { return select_rows(table) + " LIMIT 0"; }

std::string copy_statement(const table_definition& table, const copied_ranges& copied) {
  const auto key = column_list(table.key);
  auto query = select_rows(table);
  if (!copied.ranges.empty())
    query += " WHERE (" + key + ") > (" + key_literals(table, copied.ranges.back().last_key.value()) + ')';
  return "COPY (" + query + " ORDER BY " + key + ") TO STDOUT";
}

std::string comparison_statement(const table_definition& table, const key_values& last_key,
                                 const std::vector<const key_values*>& keys) {
  std::vector<std::string> names;
  for (std::size_t at = 0; at < table.key.size(); ++at)
    names.push_back("column" + std::to_string(at + 2)); // as VALUES names them
  std::vector<std::string> rows;
  for (const auto* key : keys)
    rows.push_back('(' + std::to_string(rows.size()) + ", " + key_literals(table, *key) + ')');
  return "SELECT (" + strings::join(names, ", ") + ") <= (" + key_literals(table, last_key) + ") FROM (VALUES "
         + strings::join(rows, ", ") + ") AS keys ORDER BY column1";
}

std::string key_search_path(const table_definition& table) {
  return "SET LOCAL search_path = pg_catalog, " + table.key_operator_schemas + "; ";
}

} // namespace troupe::postgres
