// The table that a sink writes, and whether it suits the sink.
#pragma once

#include "runtime/postgres/sql_text.hpp"

#include <map>
#include <optional>

namespace troupe::postgres {

enum class sink_mode : std::uint8_t { upsert, append };

/// The types for which a JSON value needs more than PostgreSQL's own conversion.
enum class target_type : std::uint8_t { other, integer, time, json, array, json_array };

/// By pg_type.typoutput, which a domain shares with its base type. The second is that of an array's elements.
target_type target_type_of(std::string_view output_function, std::string_view element_function);

struct target_column {
  std::string name;
  std::string sql_type; ///< without a length or a scale, which the assignment to the column applies
  target_type type = target_type::other;
  int key_position = 0; ///< in the primary key, from 1
  bool is_generated = false;
  bool is_fixed_identity = false; ///< GENERATED ALWAYS AS IDENTITY, which an insert can override and an update cannot
  bool is_required = false;       ///< NOT NULL without a default
  bool is_nullable = true;
  std::string equality = "="; ///< the operator of the primary key's index, which may be outside the search path
};

class target_table {
public:
  target_table(table_name name, std::vector<target_column> columns, bool refers_to_itself = false);

  const table_name& name() const { return name_; }
  const std::vector<target_column>& columns() const { return columns_; }
  /// The indexes of the primary key's columns, in its order.
  const std::vector<std::size_t>& key() const { return key_; }
  /// Whether it has a foreign key to itself, through which deleting one row can change others.
  bool refers_to_itself() const { return refers_to_itself_; }
  /// The column with this name or else, as in SQL, with this name in lower case.
  std::optional<std::size_t> find(std::string_view name) const;

private:
  table_name name_;
  std::vector<target_column> columns_;
  bool refers_to_itself_;
  std::vector<std::size_t> key_;
  std::map<std::string, std::size_t, std::less<>> by_name_;
};

/// What the catalog says about the target and the sink's role.
struct target_description {
  target_table table;
  bool is_table = true;
  bool is_unlogged = false;
  bool is_key_deferrable = false;
  bool may_insert = true;
  bool may_read_and_update = true;
};

/// What the actor's options ask of the target.
struct target_needs {
  table_name name;
  sink_mode mode = sink_mode::upsert;
  std::vector<std::string> columns{}; ///< of the option `columns`
  std::string role{};
};

/// Why the sink cannot write there, with the SQL that fixes it. `found` is nothing if the table does not exist.
std::optional<std::string> target_problem(const std::optional<target_description>& found, const target_needs& needs);

/// PostgreSQL's message about a privilege that a write lacks, followed by the remedy.
std::string explain_denial(const std::string& message, const table_name& table, const target_needs& needs);

} // namespace troupe::postgres
