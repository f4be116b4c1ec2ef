// Turns the rows of one table into the keys and values of records.
#pragma once

#include "runtime/postgres/table_definition.hpp"
#include "runtime/postgres/values.hpp"

#include <map>

namespace troupe::postgres {

/// A type that is not listed, because it was dropped meanwhile, counts as text.
using type_map = std::map<oid, value_type>;

/// The columns of a primary key, as PostgreSQL's text.
using key_values = std::vector<std::string>;

struct source_record {
  std::string_view topic;
  operation what = operation::snapshot;
  std::string key{};
  std::optional<std::string> value{}; ///< nothing: a tombstone
  /// From there, the stream would send this record first. In a snapshot, only the LSN is set.
  stream_position position{};
  std::int64_t timestamp_ms = 0;
  /// If it is not empty, the record must not go to its topic. It names columns, but no value.
  std::string defect{};
};

class row_format {
public:
  /// For rows with these columns, which may be older than the table's.
  row_format(const table_definition& table, const std::vector<relation::column>& columns, const type_map& types);

  std::size_t size() const { return columns_.size(); }
  bool has_key() const { return !key_.empty(); }
  /// Whether the row has a value for each column of the key.
  bool has_key(const tuple& row) const;

  // These take a row of size() cells. The first two need has_key(row).
  /// As the actor `copy` writes a key: one value without quotes, or a JSON array of several.
  std::string key_of(const tuple& row) const;
  key_values key_values_of(const tuple& row) const;
  /// Sets the record's value, and its defect if a column is lacking.
  void write_value(const tuple& row, source_record& record) const;

private:
  struct column_format {
    std::string name;
    std::string label; ///< the name in JSON, with its colon
    value_type type;
    bool is_sent = true;
  };

  std::vector<column_format> columns_;
  std::vector<std::size_t> key_; ///< indexes of columns; empty if the rows lack one of them
};

} // namespace troupe::postgres
