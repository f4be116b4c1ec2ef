// Turns the records of a postgres_sink into rows of its table.
#pragma once

#include "actors/builtin/column_map.hpp"
#include "runtime/postgres/sink_rows.hpp"

namespace troupe::builtin {

class sink_record_reader {
public:
  /// The table must have the `columns`. Both must outlive the reader.
  sink_record_reader(const postgres::target_table& table, postgres::sink_mode mode, column_map& columns);

  /// A record that cannot be decoded gives a row with a refusal. Throws schema_unavailable.
  postgres::sink_row row_of(const message& input);
  /// Some of the fields so far for which the table has no column.
  const std::set<std::string>& unknown_fields() const { return unknown_; }

private:
  postgres::sink_row read();
  void set_listed_columns();
  void set_key();

  postgres::sink_mode mode_;
  column_map& columns_;
  std::vector<std::size_t> targets_; ///< the table's index for each of `columns_`
  postgres::sink_row_builder row_;
  record_fields record_{message{}};
  std::set<std::string> unknown_;
};

} // namespace troupe::builtin
