// The SQL that has the same effect as a sequence of rows, one after another.
#pragma once

#include "runtime/postgres/sink_rows.hpp"

#include <span>

namespace troupe::postgres {

struct sink_statement {
  std::string sql;
  std::vector<std::optional<std::string>> parameters;
};

/// All rows that write must have the same shape.
std::vector<sink_statement> sink_statements(const target_table& table, sink_mode mode, std::span<const sink_row> rows);

} // namespace troupe::postgres
