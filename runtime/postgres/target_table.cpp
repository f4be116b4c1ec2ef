#include "runtime/postgres/target_table.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>
#include <set>

namespace troupe::postgres {

namespace {

std::string target_grant(const table_name& table, const target_needs& needs) {
  const std::string privileges = needs.mode == sink_mode::upsert ? "SELECT, INSERT, UPDATE, DELETE" : "INSERT";
  return "GRANT " + privileges + " ON " + table.quoted() + " TO " + quoted_name(needs.role);
}

std::string missing_target_problem(const target_needs& needs) {
  std::vector<std::string> parts;
  for (const auto& column : needs.columns)
    parts.push_back(quoted_name(column) + " TYPE");
  if (parts.empty())
    parts.emplace_back("COLUMN TYPE, ...");
  if (needs.mode == sink_mode::upsert)
    parts.emplace_back("PRIMARY KEY (...)");
  return "table " + needs.name.quoted() + " does not exist; correct options.table, or run: CREATE TABLE "
         + needs.name.quoted() + " (" + strings::join(parts, ", ") + "); " + target_grant(needs.name, needs);
}

std::optional<std::string> target_column_problem(const target_table& table, const target_needs& needs) {
  const auto name = table.name().quoted();
  std::set<std::size_t> used;
  for (const auto& wanted : needs.columns) {
    const auto index = table.find(wanted);
    if (!index)
      return "table " + name + " has no column " + quoted_name(wanted)
             + "; correct options.columns, or run: ALTER TABLE " + name + " ADD COLUMN " + quoted_name(wanted)
             + " TYPE";
    const auto subject = "column " + quoted_name(table.columns()[*index].name) + " of table " + name;
    if (table.columns()[*index].is_generated)
      return subject + " is generated; remove it from options.columns";
    if (!used.insert(*index).second)
      return subject + " is twice in options.columns";
  }
  return std::nullopt;
}

std::optional<std::string> target_key_problem(const target_description& found) {
  const auto& table = found.table;
  const auto name = table.name().quoted();
  if (table.key().empty())
    return "table " + name + " has no primary key; set options.mode = \"append\", or run: ALTER TABLE " + name
           + " ADD PRIMARY KEY (...)";
  if (found.is_key_deferrable)
    return "the primary key of table " + name + " is deferrable, which an upsert cannot use; run: ALTER TABLE " + name
           + " DROP CONSTRAINT NAME, ADD PRIMARY KEY (...)";
  if (std::ranges::any_of(table.key(), [&](std::size_t index) { return table.columns()[index].is_generated; }))
    return "the primary key of table " + name + " has a generated column; set options.mode = \"append\"";
  return std::nullopt;
}

} // namespace

target_type target_type_of(std::string_view output_function, std::string_view element_function) {
  if (output_function == "array_out")
    return target_type_of(element_function, "") == target_type::json ? target_type::json_array : target_type::array;
  if (output_function == "int2out" || output_function == "int4out" || output_function == "int8out")
    return target_type::integer;
  if (output_function == "timestamp_out" || output_function == "timestamptz_out" || output_function == "date_out")
    return target_type::time;
  if (output_function == "json_out" || output_function == "jsonb_out")
    return target_type::json;
  return target_type::other;
}

target_table::target_table(table_name name, std::vector<target_column> columns, bool refers_to_itself)
    : name_(std::move(name)), columns_(std::move(columns)), refers_to_itself_(refers_to_itself) {
  for (std::size_t index = 0; index < columns_.size(); ++index) {
    by_name_.emplace(columns_[index].name, index);
    if (columns_[index].key_position > 0)
      key_.push_back(index);
  }
  std::ranges::sort(key_, {}, [this](std::size_t index) { return columns_[index].key_position; });
}

std::optional<std::size_t> target_table::find(std::string_view name) const {
  auto found = by_name_.find(name);
  if (found == by_name_.end())
    found = by_name_.find(strings::lower(name));
  return found != by_name_.end() ? std::optional{found->second} : std::nullopt;
}

std::string explain_denial(const std::string& message, const table_name& table, const target_needs& needs) {
  const auto role = quoted_name(needs.role);
  if (message.find("row-level security") != message.npos)
    return message + "; give role " + role + " a policy, or run: ALTER ROLE " + role + " BYPASSRLS";
  if (message.find("sequence") != message.npos)
    return message + "; run: GRANT USAGE ON ALL SEQUENCES IN SCHEMA " + quoted_name(table.schema) + " TO " + role;
  if (message.ends_with(table.table))
    return message + "; run: " + target_grant(table, needs);
  return message + "; grant that to role " + role + ", for which a trigger or a default of the table uses it";
}

std::optional<std::string> target_problem(const std::optional<target_description>& found, const target_needs& needs) {
  if (!found)
    return missing_target_problem(needs);
  const auto name = found->table.name().quoted();
  if (!found->is_table)
    return name + " is not a table; a sink cannot write to a view or a foreign table";
  if (found->is_unlogged)
    return "table " + name + " is unlogged, so a crash would empty it unnoticed; run: ALTER TABLE " + name
           + " SET LOGGED";
  const auto is_upsert = needs.mode == sink_mode::upsert;
  if (!found->may_insert || (is_upsert && !found->may_read_and_update))
    return "role " + quoted_name(needs.role) + " may not write to table " + name
           + "; run: " + target_grant(found->table.name(), needs);
  if (auto problem = is_upsert ? target_key_problem(*found) : std::nullopt)
    return problem;
  return target_column_problem(found->table, needs);
}

} // namespace troupe::postgres
