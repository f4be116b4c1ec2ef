// What the catalog says about a table that a source reads.
#pragma once

#include "runtime/postgres/pgoutput.hpp"
#include "runtime/postgres/sql_text.hpp"

#include <set>

namespace troupe::postgres {

enum class generation : std::uint8_t { none, stored, on_read };

struct column_definition {
  std::string name;
  int number = 0; ///< it stays when the column is renamed
  oid type{};
  std::string cast{}; ///< continues a literal, so that it compares as this column does: `text COLLATE "C"`
  generation generated = generation::none;
  bool can_be_toasted = false;
  bool is_readable = true;
};

/// The table itself, or one of its partitions at any level.
struct table_part {
  std::string quoted_name;
  replica_identity identity = replica_identity::primary_key;
  bool has_toast_table = false;
  /// In a transaction: the table was rewritten or truncated after the snapshot, in which it now looks empty.
  bool is_rewritten = false;
};

enum class table_kind : std::uint8_t { missing, plain, partitioned, partition, unlogged, other };

/// An entry of the option `tables`.
struct wanted_table {
  std::string topic;
  table_name name;
  std::set<std::string> dropped_columns{};
};

struct table_definition {
  wanted_table wanted;
  table_kind kind = table_kind::missing;
  oid id{};
  std::vector<column_definition> columns{};
  std::vector<column_definition> key{}; ///< the primary key, in its order
  bool is_key_deferrable = false;
  std::string key_operator_schemas{}; ///< a search_path on which `<` agrees with the key's index
  std::vector<table_part> parts{};
  /// The ids of the catalog rows by which the publication has the table. Empty if it does not.
  std::string membership{};
  bool is_filtered = false; ///< the publication has a row filter or a column list for it
  bool can_use_schema = true;
  bool has_row_security = false; ///< for this role

  /// Null if there is none.
  const column_definition* find_column(std::string_view name) const;
  /// Whether records have the column. The stream lacks generated ones.
  bool is_sent(const column_definition& column) const;
  /// Changes if the primary key gets other columns, or one of them another name.
  std::string key_signature() const;
};

} // namespace troupe::postgres
