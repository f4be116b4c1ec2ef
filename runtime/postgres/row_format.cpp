#include "runtime/postgres/row_format.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema_client/field_identity.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

schema::json::value key_field(std::string_view text, const value_type& type) {
  std::string written;
  append_json(written, text, type);
  if (auto parsed = schema::json::parse(written, schema::json::input::schemaless_record))
    return std::move(*parsed);
  schema::json::value as_string; // such as a number beyond the range of a double
  as_string.type = schema::json::kind::string;
  as_string.text = text;
  return as_string;
}

} // namespace

row_format::row_format(const table_definition& table, const std::vector<relation::column>& columns,
                       const type_map& types) {
  const auto index_of = [&](const std::string& name) {
    return static_cast<std::size_t>(std::ranges::find(columns, name, &relation::column::name) - columns.begin());
  };
  // Then a column that the table no longer has may be a dropped one, under its former name.
  const auto lacks_dropped_column = std::ranges::any_of(
      table.wanted.dropped_columns, [&](const std::string& name) { return index_of(name) == columns.size(); });
  for (const auto& column : columns) {
    auto& format = columns_.emplace_back();
    format.name = column.name;
    schema::json::print_string(format.label, column.name);
    format.label += ':';
    if (const auto type = types.find(column.type); type != types.end())
      format.type = type->second;
    const auto* current = table.find_column(column.name);
    format.is_sent = current ? table.is_sent(*current) : !lacks_dropped_column;
  }
  for (const auto& column : table.key)
    key_.push_back(index_of(column.name));
  if (std::ranges::count(key_, columns.size()) > 0)
    key_.clear();
}

bool row_format::has_key(const tuple& row) const {
  return has_key() && row.size() == size()
         && std::ranges::all_of(key_, [&](std::size_t at) { return row[at].is == cell::kind::text; });
}

std::string row_format::key_of(const tuple& row) const {
  const auto field = [&](std::size_t at) { return key_field(row[at].text, columns_[at].type); };
  if (key_.size() > 1)
    return '[' + strings::join(key_, ",", [&](std::size_t at) { return schema_client::normalized_json(field(at)); })
           + ']';
  const auto& type = columns_[key_.front()].type;
  const auto is_its_own_key =
      type.array_levels == 0 && (type.scalar == scalar_kind::integer || type.scalar == scalar_kind::text);
  return is_its_own_key ? std::string{row[key_.front()].text} : schema_client::identity_of(field(key_.front()));
}

key_values row_format::key_values_of(const tuple& row) const {
  key_values values;
  for (const auto at : key_)
    values.emplace_back(row[at].text);
  return values;
}

void row_format::write_value(const tuple& row, source_record& record) const {
  auto& out = record.value.emplace();
  constexpr std::size_t punctuation_bytes = 6;
  std::size_t likely_bytes = 0;
  for (std::size_t at = 0; at < size(); ++at)
    likely_bytes += columns_[at].label.size() + row[at].text.size() + punctuation_bytes;
  out.reserve(likely_bytes);
  out += '{';
  for (std::size_t at = 0; at < size(); ++at) {
    const auto& column = columns_[at];
    if (!column.is_sent)
      continue;
    if (row[at].is == cell::kind::unchanged) {
      record.defect = "the update lacks the unchanged TOAST value of column " + quoted_name(column.name)
                      + ", because the table did not have REPLICA IDENTITY FULL";
      continue;
    }
    const auto start = out.size();
    out.append(start > 1 ? "," : "").append(column.label);
    if (row[at].is == cell::kind::null) {
      out += "null";
    } else if (!append_json(out, row[at].text, column.type)) {
      out.resize(start);
      record.defect = "column " + quoted_name(column.name) + " is not UTF-8";
    }
  }
  out += '}';
}

} // namespace troupe::postgres
