#include "runtime/postgres/sink_statements.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>
#include <unordered_map>

namespace troupe::postgres {

namespace {

using column_indexes = std::vector<std::size_t>;

/// A JSON array of the rows that do this. Of those with the same key, it has only the last. Member "n" is their order.
std::string rows_as_json(std::span<const sink_row> rows, sink_row::action what, bool is_numbered) {
  std::unordered_map<std::string_view, std::size_t> last;
  for (std::size_t index = 0; index < rows.size(); ++index)
    if (rows[index].what == what && !rows[index].key.empty())
      last[rows[index].key] = index;
  std::string json;
  for (std::size_t index = 0; index < rows.size(); ++index) {
    const auto& row = rows[index];
    if (row.what != what || (!row.key.empty() && last.at(row.key) != index))
      continue;
    json += json.empty() ? '[' : ',';
    const auto start = json.size();
    if (is_numbered)
      json.append(",\"n\":").append(std::to_string(index));
    json.append(row.key).append(row.members).push_back('}');
    json[start] = '{'; // in place of the first member's comma
  }
  return json.empty() ? json : json + ']';
}

class statement_text {
public:
  explicit statement_text(const target_table& table) : table_(table), target_(table.name().quoted() + " AS target") {}

  std::string deletion() const {
    return "DELETE FROM " + target_ + " USING " + recordset("$1", "given", table_.key()) + " WHERE " + key_matches();
  }

  /// With `has_deletions`, $2 has the deleted keys. PostgreSQL compares them, since one key can have two spellings.
  std::string write(const column_indexes& columns, sink_mode mode, bool has_deletions) const {
    auto source = "SELECT " + strings::join(columns, ", ", [this](std::size_t i) { return selected(i); }) + " FROM "
                  + recordset("$1", "given", columns);
    if (has_deletions)
      source += " WHERE NOT EXISTS (SELECT FROM " + recordset("$2", "gone", table_.key()) + " WHERE gone.n > given.n"
                + strings::join(table_.key(), "", [this](auto i) { return " AND gone." + member(i) + equals_given(i); })
                + ") ORDER BY n";
    if (mode == sink_mode::upsert && lacks_required(columns))
      return merge(columns, source);
    const auto insert = "INSERT INTO " + target_ + " (" + names(columns) + ") OVERRIDING SYSTEM VALUE " + source;
    if (mode == sink_mode::append)
      return insert;
    return insert + " ON CONFLICT (" + names(table_.key()) + ") DO "
           + update(columns, [this](std::size_t i) { return "excluded." + name(i); }).value_or("NOTHING");
  }

private:
  static std::string member(std::size_t column) { return "c" + std::to_string(column); }
  static std::string given(std::size_t column) { return "given." + member(column); }
  std::string name(std::size_t column) const { return quoted_name(table_.columns()[column].name); }
  std::string names(const column_indexes& columns) const {
    return strings::join(columns, ", ", [this](std::size_t i) { return name(i); });
  }

  std::string equals_given(std::size_t column) const {
    return ' ' + table_.columns()[column].equality + ' ' + given(column);
  }

  /// In a JSON column that cannot be NULL, `null` can only be the JSON value.
  std::string selected(std::size_t column) const {
    const auto& target = table_.columns()[column];
    const auto keeps_null = target.type == target_type::json && !target.is_nullable && target.key_position == 0;
    return keeps_null ? "coalesce(" + member(column) + ", 'null') AS " + member(column) : member(column);
  }

  std::string recordset(const std::string& parameter, const std::string& alias, const column_indexes& columns) const {
    auto typed = [this](std::size_t i) { return member(i) + ' ' + table_.columns()[i].sql_type; };
    return "json_to_recordset(" + parameter + ") AS " + alias + "(n integer, " + strings::join(columns, ", ", typed)
           + ')';
  }

  std::string key_matches() const {
    return strings::join(table_.key(), " AND ",
                         [this](std::size_t i) { return "target." + name(i) + equals_given(i); });
  }

  /// Nothing if no column can change.
  template <class Value>
  std::optional<std::string> update(column_indexes columns, Value value_of) const {
    std::erase_if(columns, [this](std::size_t i) {
      return table_.columns()[i].key_position > 0 || table_.columns()[i].is_fixed_identity;
    });
    if (columns.empty())
      return std::nullopt;
    return "UPDATE SET " + strings::join(columns, ", ", [&](std::size_t i) { return name(i) + " = " + value_of(i); });
  }

  bool lacks_required(const column_indexes& columns) const {
    for (std::size_t i = 0; i < table_.columns().size(); ++i)
      if (table_.columns()[i].is_required && !std::ranges::binary_search(columns, i))
        return true;
    return false;
  }

  /// ON CONFLICT would check NOT NULL before it looks for the row, and so refuse a change to only some of its columns.
  std::string merge(const column_indexes& columns, const std::string& source) const {
    return "MERGE INTO " + target_ + " USING (" + source + ") AS given ON " + key_matches() + " WHEN MATCHED THEN "
           + update(columns, given).value_or("DO NOTHING") + " WHEN NOT MATCHED THEN INSERT (" + names(columns)
           + ") OVERRIDING SYSTEM VALUE VALUES (" + strings::join(columns, ", ", given) + ')';
  }

  const target_table& table_;
  std::string target_;
};

/// At most one deletion, followed by at most one write.
void add_sink_statements(std::vector<sink_statement>& statements, const statement_text& text, sink_mode mode,
                         std::span<const sink_row> rows) {
  // A key that is written again is deleted first too, because its row must lose the columns that the write lacks.
  const auto deleted = rows_as_json(rows, sink_row::action::erase, true);
  const auto has_deletions = !deleted.empty();
  if (has_deletions)
    statements.push_back({text.deletion(), {deleted}});
  const auto first_write = std::ranges::find(rows, sink_row::action::write, &sink_row::what);
  if (first_write == rows.end())
    return;
  column_indexes columns;
  for (std::size_t column = 0; column < first_write->shape.size(); ++column)
    if (first_write->shape[column] == '1')
      columns.push_back(column);
  statements.push_back({text.write(columns, mode, has_deletions), {}});
  statements.back().parameters.emplace_back(rows_as_json(rows, sink_row::action::write, has_deletions));
  if (has_deletions)
    statements.back().parameters.emplace_back(deleted);
}

} // namespace

std::vector<sink_statement> sink_statements(const target_table& table, sink_mode mode, std::span<const sink_row> rows) {
  const statement_text text{table};
  std::vector<sink_statement> statements;
  while (!rows.empty()) {
    auto end = rows.end();
    // A deletion must not overtake a write, because it could cascade to a row that the write has given another parent.
    if (table.refers_to_itself())
      end = std::ranges::find(std::ranges::find(rows, sink_row::action::write, &sink_row::what), end,
                              sink_row::action::erase, &sink_row::what);
    add_sink_statements(statements, text, mode, {rows.begin(), end});
    rows = {end, rows.end()};
  }
  return statements;
}

} // namespace troupe::postgres
